// Package translate converts API messages to values of the engine, and back.
//
// It refuses input that a value cannot express, and names the field as in the request. It never
// reveals a secret: request headers and bodies are omitted, and URLs lose their query and userinfo.
//
// [JSONCodec] is the JSON encoding of the messages. It refuses input that protojson would guess at,
// and its errors name the invalid field, never its value.
package translate
