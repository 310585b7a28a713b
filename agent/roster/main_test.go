package roster

import _ "github.com/yacron2/yacron2/test/lib/onethread" // the nodes of a test share one bubble
