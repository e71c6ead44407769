// Package translate converts between API messages and internal types.
//
// It rejects input that the internal types cannot represent, reporting the field name used in the
// request. It redacts secrets by omitting request headers and bodies and URL queries and userinfo.
//
// [EncodeJSON] encodes messages as JSON. [CountJSON] and [CountProto] bound a request before it is decoded. Their
// errors include the name of the invalid field but never its value.
package translate
