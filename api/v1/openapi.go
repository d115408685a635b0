package apiv1

import _ "embed" // for go:embed

// OpenAPI is the OpenAPI 3.1 description of the methods that a node serves as JSON over HTTP.
//
//go:embed openapi.json
var OpenAPI []byte
