// Package openapi holds the OpenAPI document of the API, which protos/generate.sh generates from
// the .proto files and the routes of package rest.
package openapi

import _ "embed"

// Document is the OpenAPI 3.1 description, in YAML.
//
//go:embed openapi.yaml
var Document []byte
