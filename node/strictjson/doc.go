// Package strictjson implements the JSON encoding of the API's messages. It refuses input that
// protojson would guess at, and its errors name the invalid field, never its value.
package strictjson
