package roster

import _ "github.com/yacron2/yacron2/test/onethread" // the nodes of a test share one bubble
