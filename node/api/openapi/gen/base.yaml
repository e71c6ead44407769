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
    A quiet stream may repeat its last state, or send a message without content.

    CreateTransfer and CreateTransfers fail with id.conflict for the field transfer.id if the transfer with that id
    has completed, and its result is gone. A client that repeats a call after a lost response sends the header
    Godwit-Retry-Age, with the milliseconds since its first attempt. A transfer that has ended since then is returned as it is.
servers: [{url: "http://127.0.0.1:7480"}]
security: [{token: []}]
tags: [{name: Reading, description: "The same calls by GET, for curl and browsers."}]
paths:
  /livez:
    get: {operationId: getLivez, summary: Check liveness, security: [], responses: {"200": {description: The process responds., content: &text {text/plain: {schema: {type: string}}}}}}
  /readyz:
    get: {operationId: getReadyz, summary: Check readiness, security: [], responses: {"200": {description: The node is ready., content: *text}, "503": {description: The node is not ready; the body says why.}}}
  /metrics:
    get: {operationId: getMetrics, summary: Get metrics, responses: {"200": {description: Metrics for Prometheus., content: *text}}}
  /openapi.yaml:
    get: {operationId: getOpenapi, summary: Get this document, responses: {"200": {description: This document., content: {application/yaml: {schema: {type: string}}}}}}
  /v1/transfers/{id}/content:
    get:
      operationId: getContent
      summary: Get content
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
      summary: Upload content
      description: |
        Sends the whole content of a transfer that was created with upload.stream, and starts that transfer.
        The headers Content-MD5 and Content-Digest (sha-256, sha-512) are verified. A request that is interrupted or
        has a wrong digest gets status 400, changes nothing, and can be repeated.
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
      # oapi-codegen omits a schema that only an extension refers to, and existing clients use this one.
      schema: {type: boolean, $defs: {overviewLine: {$ref: "#/components/schemas/OverviewLine"}}}
      description: |
        Streams changes as JSON lines, or as server-sent events with the same objects as data if the Accept
        header is text/event-stream. If the stream fails, its last object has "error". An event stream
        ends with the event "end". While nothing changes, spaces are sent before the next line.
        The schema of the lines is in x-watch-content of the response.
    webhookId: {name: webhook-id, in: header, required: true, schema: {type: string}, description: The id of the event.}
    webhookTimestamp: {name: webhook-timestamp, in: header, required: true, schema: {type: string}, description: "The time of this attempt, in Unix seconds."}
    webhookSignature:
      {name: webhook-signature, in: header, required: true, schema: {type: string}, description: '"v1," and the Base64 of the HMAC-SHA256 of ID.TIMESTAMP.BODY, as in Standard Webhooks.'}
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
    ErrorLine:
      type: object
      description: The last line of a stream that has failed. What came before it is incomplete.
      required: [error]
      properties:
        error: {$ref: "#/components/schemas/Error"}
    OverviewLine:
      type: object
      description: A line with one of these fields.
      properties:
        summary: {$ref: "#/components/schemas/Summary"}
        page: {$ref: "#/components/schemas/ListTransfersResponse"}
        transfer: {$ref: "#/components/schemas/Transfer"}
    Event:
      type: object
      description: |
        The attributes of a CloudEvent. With the format JSON, its media type is application/json. With the format BINARY,
        the body is only the data, and the attributes are headers whose names begin with "ce-".
      required: [specversion, id, source, time, datacontenttype]
      properties:
        specversion: {type: string, description: Always 1.0.}
        id: {type: string, description: The same in each attempt to deliver this event.}
        source: {type: string, description: '"/clusters/ID" or "godwit", followed by "/namespaces/NAME" outside the default namespace.'}
        subject: {type: string, description: "The id of the transfer or the completion group, or the name of the sync."}
        namespace: {type: string, description: Absent in the default namespace.}
        time: &time {type: string, format: date-time}
        datacontenttype: {type: string, description: Always application/json.}
    GroupFinishedData:
      type: object
      description: A CompletionGroup with its members.
      properties: # the generator adds those of CompletionGroup
        transfers: {type: array, items: {$ref: "#/components/schemas/Transfer"}, description: The members. Absent in a summary.}
        transfersUrl: {type: string, description: "In a summary, the URL of ListTransfers."}
    GroupFailedData:
      type: object
      required: [id, status, error, members, unsuccessful]
      properties:
        id: &string {type: string}
        status: {type: string, description: Always FAILED.}
        error: {$ref: "#/components/schemas/Error"}
        members: {type: object, properties: {total: &number {type: integer, format: int64}, completed: *number, failed: *number, canceled: *number}}
        unsuccessful: {type: array, items: *string, description: The ids of up to 100 members that have failed or were canceled.}
        labels: {type: object, additionalProperties: *string}
    SyncFinishedData:
      type: object
      required: [name, run, status, counts]
      properties:
        name: *string
        run: *number
        status: {type: string, description: "The status of the run, as in Sync. An early event of a move has RUNNING."}
        reason: {type: string, description: "Why the run has not completed, or an empty string."}
        counts:
          type: object
          additionalProperties: *number
          description: The files by their outcome in lower case, and as extra, verified, arrived and removed.
        unlistedFolders: *number
        startTime: *time
        finishTime: *time
        report: {type: string, description: The path of the method that lists the files of the run.}
        warnings: {type: array, items: *string}
        attention: &attention {type: object, properties: {code: *string, message: *string}, description: Why a person should look. Absent if nobody needs to.}
        destination: {type: string, description: "For an inbox or outbox, the URL of the folder."}
        part: {type: integer, description: "For an inbox or outbox, the number of this event in its run, from 1."}
        files: {type: array, items: {$ref: "#/components/schemas/ArrivalData"}, description: "For an inbox or outbox, the files that have arrived."}
    SyncSilentData:
      type: object
      required: [name, status, reason]
      properties:
        name: *string
        status: {type: string, const: SILENT}
        reason: {type: string, description: Says since when no file has arrived.}
        destination: {type: string, description: The URL of the folder.}
        arrivalTime: *time
        attention: *attention
        files: {type: array, items: {$ref: "#/components/schemas/ArrivalData"}, description: Always empty.}
    ArrivalData:
      type: object
      required: [path, size]
      properties:
        path: {type: string, description: Relative to the destination.}
        rawPath: {type: string, format: byte, description: "The exact path, if it is not valid UTF-8."}
        size: *number
        modTime: *time
        crc64nvme: {type: string, description: 16 hexadecimal digits.}
        sourceChanged: {type: boolean, description: "The source had changed after it was copied, and was not removed."}
    NotificationData:
      type: object
      required: [text]
      properties:
        text: *string
        tag: {type: string, description: The notification replaces earlier ones with this tag.}
        expires: *time
        completionGroup: *string
        transfer: *string
    TransferAttentionData:
      type: object
      required: [id, source, statusCode, code, attentionDeadline]
      properties:
        id: *string
        source: {type: string, description: The URL without its query.}
        statusCode: {type: integer, description: The HTTP status that has paused the transfer.}
        code: {type: string, description: The stable code of the error.}
        attentionDeadline: *time
    ResolutionData:
      type: object
      additionalProperties: false
      properties:
        url: *string
        headers: {type: array, items: {type: object, properties: {name: *string, value: *string}}}
