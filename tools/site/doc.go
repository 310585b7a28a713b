// Command site builds the documentation as a static website: the pages of website/, the
// examples and the OpenAPI description. The output is reproducible and loads nothing from
// other hosts. Only the search page needs JavaScript.
package main
