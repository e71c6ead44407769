# The part of the OpenAPI document that the .proto files do not describe.
openapi: 3.1.0
info:
  title: godwit
  version: v1
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: |
    Moves files in the background. Every call is a POST with a JSON object as request and response.

    Requests are strict: an unknown field, a duplicate key, trailing bytes or a compressed body are
    refused. 64-bit numbers are written as strings and accepted as strings or numbers; null stands
    for an absent field. An error response has the Failure schema; its stable code is in
    details[0].debug.code and begins the message.

    The header Godwit-Namespace selects the namespace of a call. Without it, a call works in the
    namespace of its token, or in "default". The role of the token decides which calls are allowed.

    Streams follow the Connect protocol: media type application/connect+json, each message in an
    envelope of one byte of flags and four bytes of length, big endian; the last envelope has flag 2.
servers: [{url: "http://127.0.0.1:7480"}]
security: [{token: []}]
tags: [{name: Reading, description: "The same calls by GET, for curl and browsers."}]
paths:
  /livez:
    get: {operationId: getLivez, security: [], responses: {"200": {description: The process responds., content: &text {text/plain: {schema: {type: string}}}}}}
  /readyz:
    get: {operationId: getReadyz, security: [], responses: {"200": {description: The node is ready., content: *text}, "503": {description: The node is not ready; the body says why.}}}
  /metrics:
    get: {operationId: getMetrics, responses: {"200": {description: Metrics for Prometheus., content: *text}}}
  /openapi.yaml:
    get: {operationId: getOpenapi, responses: {"200": {description: This document., content: {application/yaml: {schema: {type: string}}}}}}
  /v1/transfers/{id}/content:
    get:
      operationId: getContent
      description: |
        The content of a download, with ranges, also while the download runs. HEAD works too. The response
        waits for bytes that are not stored yet. Send the entity tag as If-Range or If-Match to resume with
        the same content. If the content changes, the connection is closed.
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
        - {name: wait, in: query, schema: {type: string}, description: 'How long to wait for bytes that a paused transfer does not have: 0s to 10m, "30s" for example.'}
      responses:
        "200": {description: The content.}
        "206": {description: The requested ranges.}
        "409": {description: "There is no result (result.not_ready), or the transfer is paused and does not have these bytes (transfer.paused)."}
        "410": {description: The transfer was canceled.}
        "416": {description: The content ends before the range.}
        default: {$ref: "#/components/responses/Failure"}
    put:
      operationId: putContent
      description: |
        Sends the whole content of a transfer that was created with upload.stream, and starts that transfer.
        An interrupted request changes nothing, and can be repeated.
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "202": {description: The service has stored the content and delivers it., content: {application/json: {schema: {$ref: "#/components/schemas/Transfer"}}}}
        "409": {description: "The transfer does not wait for content (state.conflict)."}
        default: {$ref: "#/components/responses/Failure"}
components:
  parameters:
    watch:
      name: watch
      in: query
      schema: {type: boolean}
      description: |
        Streams changes as JSON lines, or as server-sent events with the same objects as data if the Accept
        header is text/event-stream. If the stream fails, its last object has "error". An event stream
        ends with the event "end".
  securitySchemes:
    token: {type: http, scheme: bearer, description: Needed only if the node was started with --api-token-file.}
  responses:
    Failure:
      description: "The call failed. The HTTP status follows from the stable code: 400, 401, 403, 404, 408, 409, 412, 413, 415, 429, 500 or 503."
      content: {application/json: {schema: {$ref: "#/components/schemas/Failure"}}}
  schemas:
    Failure:
      type: object
      properties:
        code: {type: string, description: "The Connect code, such as invalid_argument or not_found."}
        message: {type: string, description: "The stable code, a colon, and a message for people."}
        details:
          type: array
          items:
            type: object
            properties:
              type: {type: string, const: godwit.v1.Error}
              value: {type: string, description: "The Error message in binary, as unpadded Base64."}
              debug: {$ref: "#/components/schemas/Error"}
