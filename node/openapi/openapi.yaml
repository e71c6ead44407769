openapi: 3.1.0
info:
  title: godwit
  version: v1
  license:
    name: Apache-2.0
    identifier: Apache-2.0
  description: |
    Moves big files in the background. Every call is a POST with a JSON object and answers with one.

    Requests are strict: an unknown field, a duplicate key, trailing bytes or a compressed body are
    refused. Numbers of 64 bits are written as strings and accepted as strings or numbers; null
    stands for an absent field. A failure answers with the Error schema; its stable code is in
    details[0].debug.code and begins the message.

    Streams (WatchTransfers, ReadTransfer, SpoolSource) follow the Connect protocol: media type
    application/connect+json, each message in an envelope of one byte of flags and four bytes of
    length, big endian; the last one has flag 2. SpoolSource takes such a stream in its request.
servers:
  - url: http://127.0.0.1:7480
security:
  - token: []
tags:
  - name: TransferService
  - name: ClusterService
  - name: CompletionService
  - name: GroupService
  - name: TaskService
  - name: WarmService
  - name: Reading
    description: The same by GET, for curl and browsers.
paths:
  /godwit.v1.TransferService/CreateTransfer:
    post:
      operationId: CreateTransfer
      tags: [TransferService]
      description: 'Idempotent by transfer.id: the same spec answers with the transfer as it is, another one with id.conflict. After the retention it answers with a completed transfer if the result is still there.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateTransferRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Transfer'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/CreateTransfers:
    post:
      operationId: CreateTransfers
      tags: [TransferService]
      description: 'Does the same for many, each for itself, much faster than one by one.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateTransfersRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CreateTransfersResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/GetTransfer:
    post:
      operationId: GetTransfer
      tags: [TransferService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetTransferRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Transfer'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/ListTransfers:
    post:
      operationId: ListTransfers
      tags: [TransferService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListTransfersRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListTransfersResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/GetSummary:
    post:
      operationId: GetSummary
      tags: [TransferService]
      description: 'Costs the same however many transfers there are.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetSummaryRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Summary'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/BulkTransfers:
    post:
      operationId: BulkTransfers
      tags: [TransferService]
      description: 'Does one of these things to many transfers, and answers when it is done. A caller that goes away ends it; the same call goes on with what is left.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/BulkTransfersRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/BulkTransfersResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/UpdateTransfer:
    post:
      operationId: UpdateTransfer
      tags: [TransferService]
      description: 'Changes source, headers, priority, cost policy or rate limit; absent fields stay.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UpdateTransferRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Transfer'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/StartTransfer:
    post:
      operationId: StartTransfer
      tags: [TransferService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/StartTransferRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Transfer'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/PauseTransfer:
    post:
      operationId: PauseTransfer
      tags: [TransferService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/PauseTransferRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Transfer'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/ResumeTransfer:
    post:
      operationId: ResumeTransfer
      tags: [TransferService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ResumeTransferRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Transfer'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/CancelTransfer:
    post:
      operationId: CancelTransfer
      tags: [TransferService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CancelTransferRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Transfer'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/RetryTransfer:
    post:
      operationId: RetryTransfer
      tags: [TransferService]
      description: 'Runs a failed transfer again with the bytes it has.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RetryTransferRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Transfer'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/AcknowledgeTransfer:
    post:
      operationId: AcknowledgeTransfer
      tags: [TransferService]
      description: 'Says that the end of a transfer was noticed; of one that has not ended, refused with state.conflict.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/AcknowledgeTransferRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Transfer'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/DeleteTransfer:
    post:
      operationId: DeleteTransfer
      tags: [TransferService]
      description: 'Removes a transfer that has ended, with the bytes that a failed one keeps; never its result.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DeleteTransferRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeleteTransferResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/WatchTransfers:
    post:
      operationId: WatchTransfers
      tags: [TransferService]
      description: 'Sends each transfer as it is, then again whenever it changes; ends when all transfers named are terminal. A slow reader gets fewer, never stale ones.'
      requestBody:
        required: true
        content:
          application/connect+json:
            schema:
              $ref: '#/components/schemas/WatchTransfersRequest'
      responses:
        '200':
          description: The messages of the stream, one envelope each.
          content:
            application/connect+json:
              schema:
                $ref: '#/components/schemas/WatchTransfersResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/SpoolSource:
    post:
      operationId: SpoolSource
      tags: [TransferService]
      description: 'Takes the content of an upload that is to be created, and keeps it until the transfer that names it is deleted. At most 1 TiB.'
      requestBody:
        required: true
        description: The messages of the stream, one envelope each.
        content:
          application/connect+json:
            schema:
              $ref: '#/components/schemas/SpoolSourceRequest'
      responses:
        '200':
          description: One message, and the end of the stream.
          content:
            application/connect+json:
              schema:
                $ref: '#/components/schemas/SpoolSourceResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/ReadTransfer:
    post:
      operationId: ReadTransfer
      tags: [TransferService]
      description: 'Streams the result from an offset; of an upload, the body of the far side''s answer.'
      requestBody:
        required: true
        content:
          application/connect+json:
            schema:
              $ref: '#/components/schemas/ReadTransferRequest'
      responses:
        '200':
          description: The messages of the stream, one envelope each.
          content:
            application/connect+json:
              schema:
                $ref: '#/components/schemas/ReadTransferResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/LinkContent:
    post:
      operationId: LinkContent
      tags: [TransferService]
      description: 'Signs a URL under which the content of a download is read without a token.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/LinkContentRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LinkContentResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/InspectSource:
    post:
      operationId: InspectSource
      tags: [TransferService]
      description: 'Asks the source of a download for what it is, and makes no transfer.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/InspectSourceRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/InspectSourceResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/FindResult:
    post:
      operationId: FindResult
      tags: [TransferService]
      description: 'Tells whether the destination of a download already holds what its source has now, so that nothing needs to be downloaded.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/FindResultRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FindResultResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TransferService/ExplainTransfer:
    post:
      operationId: ExplainTransfer
      tags: [TransferService]
      description: 'Says in words why a transfer does not run, or what limits it.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ExplainTransferRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ExplainTransferResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.ClusterService/ListNodes:
    post:
      operationId: ListNodes
      tags: [ClusterService]
      description: 'Ordered by name, members that died lately included.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListNodesRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListNodesResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.ClusterService/GetNode:
    post:
      operationId: GetNode
      tags: [ClusterService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetNodeRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Node'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.ClusterService/DrainNode:
    post:
      operationId: DrainNode
      tags: [ClusterService]
      description: 'Makes a node give away all that it has, and answers when it has nothing left, which may take minutes. A caller that goes away ends only its own wait: the drain goes on, and the same call waits for it again.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DrainNodeRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Node'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.ClusterService/CordonNode:
    post:
      operationId: CordonNode
      tags: [ClusterService]
      description: 'Gives a node nothing new, and what it has to others. Where there are none, it goes on with what it has begun, and all else is paused.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CordonNodeRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Node'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.ClusterService/UncordonNode:
    post:
      operationId: UncordonNode
      tags: [ClusterService]
      description: 'Takes back a cordon and a drain.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UncordonNodeRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Node'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.ClusterService/ListLinks:
    post:
      operationId: ListLinks
      tags: [ClusterService]
      description: 'The network links that the configuration of the node that answers names, in order of their names.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListLinksRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListLinksResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.ClusterService/OpenLink:
    post:
      operationId: OpenLink
      tags: [ClusterService]
      description: 'Lets all transfers use a link for some time, whatever its timetable and their cost policies say. Its rate and budget hold.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/OpenLinkRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Link'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.CompletionService/CreateCompletionGroup:
    post:
      operationId: CreateCompletionGroup
      tags: [CompletionService]
      description: 'Idempotent by id: the same settings answer with the group as it is, others with id.conflict.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateCompletionGroupRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CompletionGroup'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.CompletionService/GetCompletionGroup:
    post:
      operationId: GetCompletionGroup
      tags: [CompletionService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetCompletionGroupRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CompletionGroup'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.CompletionService/ListCompletionGroups:
    post:
      operationId: ListCompletionGroups
      tags: [CompletionService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListCompletionGroupsRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListCompletionGroupsResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.CompletionService/AddTransfers:
    post:
      operationId: AddTransfers
      tags: [CompletionService]
      description: 'Adds transfers that exist; refused with completion.enabled afterwards.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/AddTransfersRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CompletionGroup'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.CompletionService/EnableCompletionGroup:
    post:
      operationId: EnableCompletionGroup
      tags: [CompletionService]
      description: 'Ends adding and lets the group fire; of one that is enabled, does nothing.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/EnableCompletionGroupRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CompletionGroup'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.CompletionService/RetryCompletionGroup:
    post:
      operationId: RetryCompletionGroup
      tags: [CompletionService]
      description: 'Makes a group of the failed members of one that has ended, with the same task, retries them and enables it. Answers with the new group.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RetryCompletionGroupRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CompletionGroup'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.CompletionService/DeleteCompletionGroup:
    post:
      operationId: DeleteCompletionGroup
      tags: [CompletionService]
      description: 'Refused with state.conflict while it has members and has not ended.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DeleteCompletionGroupRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeleteCompletionGroupResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.GroupService/CreateGroup:
    post:
      operationId: CreateGroup
      tags: [GroupService]
      description: 'Idempotent by name: the same settings answer with the group as it is, others with id.conflict.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateGroupRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Group'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.GroupService/GetGroup:
    post:
      operationId: GetGroup
      tags: [GroupService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetGroupRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Group'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.GroupService/ListGroups:
    post:
      operationId: ListGroups
      tags: [GroupService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListGroupsRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListGroupsResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.GroupService/UpdateGroup:
    post:
      operationId: UpdateGroup
      tags: [GroupService]
      description: 'Changes what is present.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UpdateGroupRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Group'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.GroupService/DeleteGroup:
    post:
      operationId: DeleteGroup
      tags: [GroupService]
      description: 'Refused with state.conflict while a member has not ended.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DeleteGroupRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeleteGroupResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.GroupService/PauseGroup:
    post:
      operationId: PauseGroup
      tags: [GroupService]
      description: 'Lets no member run; those that run stop and keep their bytes.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/PauseGroupRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Group'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.GroupService/ResumeGroup:
    post:
      operationId: ResumeGroup
      tags: [GroupService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ResumeGroupRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Group'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.GroupService/MoveTransfer:
    post:
      operationId: MoveTransfer
      tags: [GroupService]
      description: 'Changes the order of the members.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/MoveTransferRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Group'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TaskService/GetTask:
    post:
      operationId: GetTask
      tags: [TaskService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetTaskRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Task'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TaskService/ListTasks:
    post:
      operationId: ListTasks
      tags: [TaskService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListTasksRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListTasksResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TaskService/RedeliverTask:
    post:
      operationId: RedeliverTask
      tags: [TaskService]
      description: 'Delivers a task that was given up, or has succeeded, once more, under the same id.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RedeliverTaskRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Task'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TaskService/UpdateTask:
    post:
      operationId: UpdateTask
      tags: [TaskService]
      description: 'Changes the webhook that a task calls, and begins anew with its attempts, the first of them now.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UpdateTaskRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Task'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TaskService/CancelTask:
    post:
      operationId: CancelTask
      tags: [TaskService]
      description: 'Gives a task up: it is DEAD_LETTER, with the error task.canceled. One that has ended stays as it is.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CancelTaskRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Task'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.TaskService/DeleteTask:
    post:
      operationId: DeleteTask
      tags: [TaskService]
      description: 'Refused with state.conflict while the task has not ended.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DeleteTaskRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeleteTaskResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.WarmService/CreateWarmSet:
    post:
      operationId: CreateWarmSet
      tags: [WarmService]
      description: 'Idempotent by name: with the same settings it answers with the set as it is, with others with id.conflict.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateWarmSetRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/WarmSet'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.WarmService/GetWarmSet:
    post:
      operationId: GetWarmSet
      tags: [WarmService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetWarmSetRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/WarmSet'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.WarmService/ListWarmSets:
    post:
      operationId: ListWarmSets
      tags: [WarmService]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListWarmSetsRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListWarmSetsResponse'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.WarmService/RunWarmSet:
    post:
      operationId: RunWarmSet
      tags: [WarmService]
      description: 'Begins a run now, unless one is under way.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RunWarmSetRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/WarmSet'
        default:
          $ref: '#/components/responses/Failure'
  /godwit.v1.WarmService/DeleteWarmSet:
    post:
      operationId: DeleteWarmSet
      tags: [WarmService]
      description: 'Forgets a set and cancels what it is downloading. What it has downloaded stays.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DeleteWarmSetRequest'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeleteWarmSetResponse'
        default:
          $ref: '#/components/responses/Failure'
  /livez:
    get:
      operationId: getLivez
      description: 'The process answers.'
      security: []
      responses:
        '200':
          description: 'The process answers.'
          content:
            text/plain:
              schema:
                type: string
  /readyz:
    get:
      operationId: getReadyz
      description: 'The node serves; 503 with the reason when it does not.'
      security: []
      responses:
        '200':
          description: 'The node serves; 503 with the reason when it does not.'
          content:
            text/plain:
              schema:
                type: string
        '503':
          description: 'Not ready: starting, or stopping.'
  /metrics:
    get:
      operationId: getMetrics
      description: 'Metrics for Prometheus.'
      responses:
        '200':
          description: 'Metrics for Prometheus.'
          content:
            text/plain:
              schema:
                type: string
  /openapi.yaml:
    get:
      operationId: getOpenapi
      description: 'This description.'
      responses:
        '200':
          description: 'This description.'
          content:
            application/yaml:
              schema:
                type: string
  /v1/summary:
    get:
      operationId: fetchSummary
      tags: [Reading]
      description: 'GetSummary. Watched, it sends {"summary":…} whenever the numbers change.'
      parameters:
        - $ref: '#/components/parameters/watch'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Summary'
            application/x-ndjson:
              schema: {type: string}
            text/event-stream:
              schema: {type: string}
        default:
          $ref: '#/components/responses/Failure'
  /v1/transfers:
    get:
      operationId: fetchTransfers
      tags: [Reading]
      description: 'ListTransfers, whose request describes the parameters. Watched, it sends {"summary":…} as /v1/summary does, {"page":…} when the page has other transfers than before, and {"transfer":…} when one of them has changed.'
      parameters:
        - name: pageSize
          in: query
          schema: {type: integer, format: int32}
        - name: pageToken
          in: query
          schema: {type: string}
        - name: statuses
          in: query
          schema: {type: array, items: {type: string}}
        - name: labels
          in: query
          description: 'key=value; all must match.'
          schema: {type: array, items: {type: string}}
        - name: direction
          in: query
          schema: {type: string}
        - name: group
          in: query
          schema: {type: string}
        - name: completionGroup
          in: query
          schema: {type: string}
        - name: unacknowledged
          in: query
          schema: {type: boolean}
        - name: destination
          in: query
          schema: {type: string}
        - name: newestFirst
          in: query
          schema: {type: boolean}
        - name: orderBy
          in: query
          schema: {type: string}
        - name: search
          in: query
          schema: {type: string}
        - name: needsAttention
          in: query
          schema: {type: boolean}
        - name: attentionCode
          in: query
          schema: {type: string}
        - $ref: '#/components/parameters/watch'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListTransfersResponse'
            application/x-ndjson:
              schema: {type: string}
            text/event-stream:
              schema: {type: string}
        default:
          $ref: '#/components/responses/Failure'
  /v1/transfers/{id}:
    get:
      operationId: fetchTransfer
      tags: [Reading]
      description: 'GetTransfer. Watched, it sends WatchTransfersResponse whenever the transfer changes, until it has ended.'
      parameters:
        - name: id
          in: path
          required: true
          schema: {type: string}
        - $ref: '#/components/parameters/watch'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Transfer'
            application/x-ndjson:
              schema: {type: string}
            text/event-stream:
              schema: {type: string}
        default:
          $ref: '#/components/responses/Failure'
  /v1/transfers/{id}/explain:
    get:
      operationId: fetchExplanation
      tags: [Reading]
      description: 'ExplainTransfer.'
      parameters:
        - name: id
          in: path
          required: true
          schema: {type: string}
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ExplainTransferResponse'
        default:
          $ref: '#/components/responses/Failure'
  /v1/groups:
    get:
      operationId: fetchGroups
      tags: [Reading]
      description: 'ListGroups.'
      parameters:
        - name: pageSize
          in: query
          schema: {type: integer, format: int32}
        - name: pageToken
          in: query
          schema: {type: string}
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListGroupsResponse'
        default:
          $ref: '#/components/responses/Failure'
  /v1/groups/{name}:
    get:
      operationId: fetchGroup
      tags: [Reading]
      description: 'GetGroup.'
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Group'
        default:
          $ref: '#/components/responses/Failure'
  /v1/completions:
    get:
      operationId: fetchCompletionGroups
      tags: [Reading]
      description: 'ListCompletionGroups.'
      parameters:
        - name: pageSize
          in: query
          schema: {type: integer, format: int32}
        - name: pageToken
          in: query
          schema: {type: string}
        - name: statuses
          in: query
          schema: {type: array, items: {type: string}}
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListCompletionGroupsResponse'
        default:
          $ref: '#/components/responses/Failure'
  /v1/completions/{id}:
    get:
      operationId: fetchCompletionGroup
      tags: [Reading]
      description: 'GetCompletionGroup.'
      parameters:
        - name: id
          in: path
          required: true
          schema: {type: string}
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CompletionGroup'
        default:
          $ref: '#/components/responses/Failure'
  /v1/tasks:
    get:
      operationId: fetchTasks
      tags: [Reading]
      description: 'ListTasks.'
      parameters:
        - name: pageSize
          in: query
          schema: {type: integer, format: int32}
        - name: pageToken
          in: query
          schema: {type: string}
        - name: statuses
          in: query
          schema: {type: array, items: {type: string}}
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListTasksResponse'
        default:
          $ref: '#/components/responses/Failure'
  /v1/tasks/{id}:
    get:
      operationId: fetchTask
      tags: [Reading]
      description: 'GetTask.'
      parameters:
        - name: id
          in: path
          required: true
          schema: {type: string}
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Task'
        default:
          $ref: '#/components/responses/Failure'
  /v1/warm:
    get:
      operationId: fetchWarmSets
      tags: [Reading]
      description: 'ListWarmSets.'
      parameters:
        - name: pageSize
          in: query
          schema: {type: integer, format: int32}
        - name: pageToken
          in: query
          schema: {type: string}
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListWarmSetsResponse'
        default:
          $ref: '#/components/responses/Failure'
  /v1/warm/{name}:
    get:
      operationId: fetchWarmSet
      tags: [Reading]
      description: 'GetWarmSet.'
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/WarmSet'
        default:
          $ref: '#/components/responses/Failure'
  /v1/nodes:
    get:
      operationId: fetchNodes
      tags: [Reading]
      description: 'ListNodes.'
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListNodesResponse'
        default:
          $ref: '#/components/responses/Failure'
  /v1/nodes/{name}:
    get:
      operationId: fetchNode
      tags: [Reading]
      description: 'GetNode.'
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
      responses:
        '200':
          description: The outcome.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Node'
        default:
          $ref: '#/components/responses/Failure'
  /v1/transfers/{id}/content:
    get:
      operationId: getContent
      description: |
        The content of a download, with ranges, while it is fetched as well. HEAD works too. What is not
        stored yet is waited for. The entity tag names these very bytes: send it as If-Range or If-Match
        to go on with the same content. If the content changes, the connection breaks.
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: wait
          in: query
          description: 'How long to wait for bytes that a paused transfer does not have: 0s to 10m, "30s" for example.'
          schema:
            type: string
      responses:
        '200':
          description: 'The content.'
        '206':
          description: 'The ranges asked for.'
        '409':
          description: 'There is no result (result.not_ready), or the transfer is paused and does not have these bytes (transfer.paused).'
        '410':
          description: 'The transfer was canceled.'
        '416':
          description: 'The content ends before the range.'
        default:
          $ref: '#/components/responses/Failure'
components:
  parameters:
    watch:
      name: watch
      in: query
      description: |
        Answers with one JSON object a line for as long as there is something to see; as server-sent
        events, with the same objects as data, for the Accept header text/event-stream. If it breaks
        off, the last object has "error". An event stream that is over has the event "end".
      schema: {type: boolean}
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: Needed only where the node was given --api-token-file.
  responses:
    Failure:
      description: 'The call failed. The HTTP status goes with the stable code: 400, 401, 403, 404, 408, 409, 412, 413, 415, 429, 500 or 503.'
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Failure'
  schemas:
    Failure:
      type: object
      properties:
        code:
          type: string
          description: The Connect code, such as invalid_argument or not_found.
        message:
          type: string
          description: The stable code, a colon, and words for a person.
        details:
          type: array
          items:
            type: object
            properties:
              type:
                type: string
                const: godwit.v1.Error
              value:
                type: string
                description: The Error message in binary, as unpadded Base64.
              debug:
                $ref: '#/components/schemas/Error'
    Transfer:
      type: object
      description: 'Transfer moves one object from a source to a destination.'
      properties:
        id:
          type: string
          description: '1 to 128 of [A-Za-z0-9_.-], beginning with a letter or digit. Made by the server when empty.'
        direction:
          type: string
          enum: [DOWNLOAD, UPLOAD]
          description: 'DOWNLOAD when unspecified.'
        status:
          type: string
          enum: [IDLE, QUEUED, RUNNING, PAUSED, COMPLETED, CANCELED, FAILED]
          description: 'Output only.'
          readOnly: true
        pauseReasons:
          type: array
          items:
            type: string
            enum: [APPLICATION, COSTED_NETWORK, NO_NETWORK, RECOVERABLE_ERROR, SYSTEM_POLICY]
          description: 'Output only; the transfer runs only when this is empty.'
          readOnly: true
        source:
          $ref: '#/components/schemas/Endpoint'
        destination:
          $ref: '#/components/schemas/Endpoint'
        mirrors:
          type: array
          items:
            $ref: '#/components/schemas/Endpoint'
          description: 'Further URLs of the same content, tried in order.'
        method:
          type: string
          description: 'When empty GET; of an upload PUT, or POST for a form and the protocol post.'
        headers:
          type: array
          items:
            $ref: '#/components/schemas/Header'
          description: 'Input only: never shown again.'
          writeOnly: true
        body:
          type: string
          format: byte
          description: 'Input only, at most 1 MiB.'
          writeOnly: true
        progress:
          $ref: '#/components/schemas/Progress'
          description: 'Output only.'
          readOnly: true
        owner:
          $ref: '#/components/schemas/Owner'
          description: 'Output only.'
          readOnly: true
        attempts:
          type: integer
          format: int32
          description: 'Output only: how often the source was opened.'
          readOnly: true
        group:
          type: string
          description: 'The transfer group whose order and limit it obeys; made when there is none.'
        completionGroup:
          type: string
          description: 'The completion group that waits for it; it must exist and not be enabled.'
        priority:
          type: string
          enum: [LOW, DEFAULT, HIGH]
        costPolicy:
          type: string
          enum: [DEFAULT, UNRESTRICTED_ONLY, ALWAYS]
        response:
          $ref: '#/components/schemas/Response'
          description: 'Output only: the last answer of the far side.'
          readOnly: true
        error:
          $ref: '#/components/schemas/Error'
          description: 'Output only: what it waits for, is paused for, or failed with.'
          readOnly: true
        checksums:
          $ref: '#/components/schemas/Checksums'
          description: 'Declared by the user where set at creation; computed at the end.'
        labels:
          type: object
          additionalProperties: {type: string}
        createTime:
          type: string
          format: date-time
        updateTime:
          type: string
          format: date-time
        etag:
          type: string
          description: 'Changes with every change of the record; give it to update conditionally.'
        digest:
          type: string
          description: '"sha256" asks for that digest to be computed although none is declared.'
        ifExists:
          type: string
          enum: [FAIL, OVERWRITE, SKIP]
        limitRate:
          type: string
          format: int64
          description: 'Bytes a second; 0 is no limit.'
        connections:
          type: integer
          format: int32
          description: 'Bounds the connections of this transfer; 0 is automatic.'
        retries:
          type: integer
          format: int32
          description: 'How many tries in a row may fail without progress; 10 when absent.'
        recoverableStatuses:
          type: array
          items:
            type: integer
            format: int32
          description: 'HTTP statuses (400 to 599) that pause the transfer instead of failing it.'
        randomAccess:
          type: boolean
        expectedSize:
          type: string
          format: int64
          description: 'Declared size in bytes; anything else is refused.'
        partSize:
          type: string
          format: int64
          description: 'Wanted part size in bytes; 0 is automatic.'
        skipped:
          type: boolean
          description: 'Output only: completed without fetching, because the destination existed.'
          readOnly: true
        retryTime:
          type: string
          format: date-time
          description: 'Output only: when a queued transfer will try again.'
          readOnly: true
        finishTime:
          type: string
          format: date-time
          description: 'Output only: when it became terminal.'
          readOnly: true
        canceledBy:
          type: string
          description: 'Output only: who canceled it and why.'
          readOnly: true
        cancelReason:
          type: string
        attemptHistory:
          type: array
          items:
            $ref: '#/components/schemas/Attempt'
          description: 'Output only: the last requests that opened the source, oldest first.'
          readOnly: true
        acknowledgeTime:
          type: string
          format: date-time
          description: 'Output only: when its end was acknowledged.'
          readOnly: true
        resolver:
          $ref: '#/components/schemas/Webhook'
          description: 'Asked for another URL or other headers when a declared status pauses the transfer.'
        attentionTtl:
          type: string
          pattern: '^-?(0|[1-9][0-9]*)(\.[0-9]{1,9})?s$'
          description: 'How long a transfer paused by a declared status waits for attention before it fails; 7 days when absent. Seconds with an s, such as 3600s.'
        attentionDeadline:
          type: string
          format: date-time
          description: 'Output only: when it fails unless somebody attends to it.'
          readOnly: true
        bodySource:
          $ref: '#/components/schemas/Endpoint'
          description: 'The body of the request in place of body: file:///abs/path or s3://bucket/key. It must stay what it was at creation.'
        notifications:
          type: array
          items:
            $ref: '#/components/schemas/Notification'
          description: 'Told when the transfer has ended.'
        upload:
          $ref: '#/components/schemas/Upload'
          description: 'How an upload is sent; absent for downloads.'
        network:
          $ref: '#/components/schemas/Network'
          description: 'Input only: never shown again.'
        remoteTime:
          type: boolean
          description: 'The result gets the time at which the server says that the content was last modified, where its store can keep it.'
        continueFrom:
          $ref: '#/components/schemas/Endpoint'
          description: 'Where another program has left the first bytes of a download: file:///abs/path or s3://bucket/key. They are used if the source has the same last 64 KiB of them. The destination itself is then replaced by the whole content.'
        objectHeaders:
          type: array
          items:
            $ref: '#/components/schemas/Header'
          description: 'Input only. What a result in S3 is stored with: Content-Type, Cache-Control and their like, x-amz-storage-class, x-amz-server-side-encryption, x-amz-acl, x-amz-tagging, x-amz-meta-NAME.'
          writeOnly: true
        waitReason:
          type: string
          readOnly: true
          description: 'Why a paused transfer must wait that goes on by itself, such as for a link; when is its retryTime.'
        startTime:
          type: string
          format: date-time
          description: 'The transfer does not run before then, unless it is resumed.'
        whileAttached:
          type: boolean
          description: 'The transfer runs only while a client follows it: a call of WatchTransfers that names it, or a reader of its content. It is paused 30 s after the last one has gone.'
        noShare:
          type: boolean
          description: 'Fetches everything from the source, although another transfer fetches the same URL.'
        warnings:
          type: array
          items:
            $ref: '#/components/schemas/Error'
          readOnly: true
          description: 'Output only: doubts about the result that do not fail the transfer, such as source.web_page.'
    Network:
      type: object
      description: 'How the far side is reached.'
      properties:
        proxy:
          type: string
          description: 'http://, https:// or socks5://, with user name and password if the proxy wants them; for every host that noProxy does not name.'
        httpProxy:
          type: string
          description: 'In place of proxy, for http URLs, but never for the node''s own machine. URLs without a proxy here use that of the node''s configuration.'
        httpsProxy:
          type: string
          description: 'The same for https URLs.'
        ftpProxy:
          type: string
          description: 'The same for ftp and ftps URLs.'
        sftpProxy:
          type: string
          description: 'The same for sftp URLs.'
        proxyInsecure:
          type: boolean
          description: 'Accepts any certificate of an https proxy that is named here. The proxy of the node''s configuration is always verified.'
        noProxy:
          type: string
          description: 'Hosts, domains and networks that are reached directly, separated by commas; "*" is all.'
        caCertificates:
          type: string
          description: 'PEM certificates that are trusted besides those of the node''s system.'
        clientCertificate:
          type: string
          description: 'In PEM, for a far side that asks for a certificate.'
        clientKey:
          type: string
          description: 'Its key, in PEM.'
        insecureTls:
          type: boolean
          description: 'Accepts any certificate of the server, but not of a proxy: whoever is in between can read and change everything.'
        firstByteTimeout:
          type: string
          description: 'How long the first byte of an answer may take, as a duration such as "900s"; 15 minutes by default.'
        hostKey:
          type: string
          description: 'SHA-256 fingerprint of the host key of an SFTP server, SHA256:… as ssh writes it; several are separated by commas. Without it the node must know the key.'
    Upload:
      type: object
      description: 'Upload says how an upload is sent, and what is known of its far side.'
      properties:
        protocol:
          type: string
          description: 'auto, put, post, tus, ietf, s3-presigned, gcs or content-range; auto when empty.'
        form:
          $ref: '#/components/schemas/Form'
          description: 'The body in place of a source.'
        idempotencyKey:
          type: string
          description: 'Sent as Idempotency-Key with every try.'
        repeatUnsafe:
          type: boolean
          description: 'Allows to repeat a request that may have been carried out, although its method is not idempotent and it has no key.'
        digestHeaders:
          type: boolean
          description: 'Asks for Content-Digest and Repr-Digest headers (RFC 9530).'
        expectContinue:
          type: boolean
          description: 'Sends Expect: 100-continue.'
        inplace:
          type: boolean
          description: 'Writes to an SFTP server under the final name, without a temporary file.'
        presigned:
          $ref: '#/components/schemas/Presigned'
          description: 'Input only; belongs to s3-presigned.'
          writeOnly: true
        spooled:
          type: boolean
          description: 'The source was spooled (see SpoolSource) and is removed when it was sent or the transfer was canceled, at the latest with the transfer.'
        chosenProtocol:
          type: string
          description: 'Output only: the protocol in use and why.'
          readOnly: true
        chosenReason:
          type: string
          readOnly: true
        maybeDuplicate:
          type: boolean
          description: 'Output only: a request was repeated that may have been carried out.'
          readOnly: true
        expireTime:
          type: string
          format: date-time
          description: 'Output only: when the far side forgets an upload that is not finished.'
          readOnly: true
        sourceTime:
          type: string
          format: date-time
          description: 'Output only: when the source was last written to, as it was noted when the transfer was created; absent for a form, whose parts have it.'
          readOnly: true
        name:
          type: string
          description: 'What the content is called at a destination that ends in a slash, such as "photos/a.jpg": a PUT goes there, and other protocols tell the server.'
        allowedHosts:
          type: array
          items:
            type: string
          description: 'Other servers, such as https://upload.example.com, to which the far side may send the content and the headers on.'
    Form:
      type: object
      description: 'Form is a multipart body.'
      properties:
        subtype:
          type: string
          description: 'form-data when empty, related or mixed.'
        boundary:
          type: string
          description: 'Made when empty: 1 to 70 characters that occur in no part.'
        parts:
          type: array
          items:
            $ref: '#/components/schemas/FormPart'
    FormPart:
      type: object
      description: 'FormPart is a text, or what lies at a source.'
      properties:
        name:
          type: string
          description: 'Needed for form-data.'
        fileName:
          type: string
        headers:
          type: array
          items:
            $ref: '#/components/schemas/Header'
          description: 'Input only: never shown again.'
          writeOnly: true
        text:
          type: string
          description: 'Input only.'
          writeOnly: true
        source:
          $ref: '#/components/schemas/Endpoint'
          description: 'file:///abs/path or s3://bucket/key, in place of text.'
        sourceTime:
          type: string
          format: date-time
          description: 'Output only: when the source was last written to, as it was noted when the transfer was created.'
          readOnly: true
    Presigned:
      type: object
      description: 'Presigned is an S3 multipart upload that somebody else has begun.'
      properties:
        partUrls:
          type: array
          items:
            type: string
          description: 'URLs for the parts 1, 2, …; without any, the destination''s URL is used with the part''s number in place of "{part}".'
        completeUrl:
          type: string
          description: 'Takes CompleteMultipartUpload.'
        abortUrl:
          type: string
          description: 'Takes AbortMultipartUpload; optional.'
        objectUrl:
          type: string
          description: 'Takes HEAD: tells whether the object is there; optional.'
    Attempt:
      type: object
      description: 'Attempt is one request that opened the source.'
      properties:
        time:
          type: string
          format: date-time
        url:
          type: string
          description: 'Without query and userinfo.'
        statusCode:
          type: integer
          format: int32
          description: '0 when there was no answer.'
        offset:
          type: string
          format: int64
          description: 'Where it asked the content to begin, in bytes.'
        error:
          $ref: '#/components/schemas/Error'
          description: 'Absent when the answer was taken.'
        node:
          type: string
    Webhook:
      type: object
      description: 'Webhook is an endpoint that takes signed requests (Standard Webhooks).'
      properties:
        url:
          type: string
          description: 'https, except to addresses that the operator allows. A query is never shown again.'
        secret:
          type: string
          description: 'Input only: "whsec_" and base64 of 24 to 64 bytes. When empty one is made, and shown once, in the answer to the call that made it.'
          writeOnly: true
        headers:
          type: array
          items:
            $ref: '#/components/schemas/Header'
          description: 'Input only: sent with every delivery, such as Authorization. This and the rest is for the webhook of a completion group and its task only.'
          writeOnly: true
        format:
          type: string
          enum: [CLOUDEVENTS, JSON, BINARY]
          description: 'How an event is sent: the whole event as application/cloudevents+json (CLOUDEVENTS) or as application/json (JSON), or its data as application/json and the rest in headers ce-… (BINARY). CLOUDEVENTS when unspecified; then a receiver that answers 415 is sent JSON.'
        summary:
          type: boolean
          description: 'Sends counts and a link to the members, not the members. That is done too if the event is longer than 16 MiB, and after an answer 413.'
        timeout:
          type: string
          description: 'How long the answer may take, 1 s to 10 min; 30 s when absent.'
    Notification:
      type: object
      description: 'Notification is a message about the end of a transfer or of a set.'
      properties:
        channel:
          type: string
          description: '"log", or the name of a channel that the node''s configuration has.'
        success:
          type: string
          description: 'Text with {id}, {status}, {error}, {total}, {completed}, {failed} and {canceled}; sent when everything completed.'
        failure:
          type: string
          description: 'The same, sent when something failed or was canceled.'
        tag:
          type: string
          description: 'Messages with the same tag replace each other.'
        ttl:
          type: string
          pattern: '^-?(0|[1-9][0-9]*)(\.[0-9]{1,9})?s$'
          description: 'How long the message is of interest. Seconds with an s, such as 3600s.'
    Endpoint:
      type: object
      description: 'Endpoint is one end of a transfer.'
      properties:
        url:
          type: string
          description: 'The far side: http(s). The near side, a download''s destination and an upload''s source: file:///abs/path or s3://bucket/key. A query is never shown again.'
    Header:
      type: object
      properties:
        name:
          type: string
        value:
          type: string
    Progress:
      type: object
      properties:
        bytesDone:
          type: string
          format: int64
          description: 'Durable bytes; may fall when the transfer restarts.'
        bytesTotal:
          type: string
          format: int64
          description: 'Absent when unknown.'
        bytesOnWire:
          type: string
          format: int64
          description: 'Bytes received, or sent, in all; never falls.'
        restarts:
          type: integer
          format: int32
          description: 'How often it began again at byte 0.'
        generation:
          type: integer
          format: int32
          description: 'Counts the versions of the content seen.'
        ranges:
          type: array
          items:
            $ref: '#/components/schemas/Range'
          description: 'What is stored, in order.'
        bytesInFlight:
          type: string
          format: int64
          description: 'Bytes stored or on their way into a part right now.'
        responseBytes:
          type: string
          format: int64
          description: 'Of an upload: the length of the answer''s body, absent when unknown.'
    Range:
      type: object
      properties:
        offset:
          type: string
          format: int64
        length:
          type: string
          format: int64
    Owner:
      type: object
      properties:
        node:
          type: string
        epoch:
          type: string
          format: int64
    Response:
      type: object
      properties:
        actualUrl:
          type: string
          description: 'Without query and userinfo.'
        statusCode:
          type: integer
          format: int32
        headers:
          type: array
          items:
            $ref: '#/components/schemas/Header'
        resumable:
          type: boolean
          description: 'Ranges work and the validator allows to join answers; of an upload, an interrupted one goes on where it was.'
        bodyBytes:
          type: string
          format: int64
          description: 'Of an upload: how much of the answer''s body was kept, in bytes, see ReadTransfer; and that this is not all of it.'
        bodyTruncated:
          type: boolean
    Error:
      type: object
      properties:
        code:
          type: string
          description: 'Stable, dotted: see docs/errors.md.'
        field:
          type: string
          description: 'The request field concerned, for validation errors.'
        message:
          type: string
        retryable:
          type: boolean
        webErrorStatus:
          type: string
          description: 'The name of this error in the WebErrorStatus enumeration.'
    Checksums:
      type: object
      properties:
        sha256:
          type: string
          description: 'Lower-case hex.'
        crc64nvme:
          type: string
          description: 'Base64 of the eight bytes, big-endian, as S3 writes it.'
        sha512:
          type: string
          description: 'Lower-case hex; what was declared, compared with the content. One of these is declared at most.'
        sha1:
          type: string
        md5:
          type: string
        sha384:
          type: string
    CreateTransferRequest:
      type: object
      additionalProperties: false
      properties:
        transfer:
          $ref: '#/components/schemas/Transfer'
        start:
          type: boolean
          description: 'False leaves it IDLE; true when absent.'
        replace:
          type: boolean
          description: 'A download of this id that has not completed takes over what is asked for now, while it does not run, and goes on with the bytes it has if the content is the same. It is not started or resumed by that.'
    CreateTransfersRequest:
      type: object
      additionalProperties: false
      properties:
        transfers:
          type: array
          items:
            $ref: '#/components/schemas/Transfer'
          description: 'At most 1000.'
        start:
          type: boolean
          description: 'False leaves them IDLE; true when absent.'
        newDestinations:
          type: boolean
          description: 'Refuses, with dest.busy, downloads to a place that another transfer writes to, or has written to.'
    CreateTransfersResponse:
      x-go-name: CreateTransfersAnswer
      type: object
      properties:
        results:
          type: array
          items:
            $ref: '#/components/schemas/CreateTransferResult'
          description: 'What became of each, in the order of the request.'
    CreateTransferResult:
      type: object
      description: 'Has the transfer, or why there is none.'
      properties:
        transfer:
          $ref: '#/components/schemas/Transfer'
        error:
          $ref: '#/components/schemas/Error'
    GetTransferRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    ListTransfersRequest:
      type: object
      additionalProperties: false
      properties:
        pageSize:
          type: integer
          format: int32
          description: 'At most 1000; 100 when 0.'
        pageToken:
          type: string
        statuses:
          type: array
          items:
            type: string
            enum: [IDLE, QUEUED, RUNNING, PAUSED, COMPLETED, CANCELED, FAILED]
          description: 'Filters; all must match.'
        labels:
          type: object
          additionalProperties: {type: string}
        direction:
          type: string
          enum: [DOWNLOAD, UPLOAD]
        group:
          type: string
        completionGroup:
          type: string
        unacknowledged:
          type: boolean
          description: 'Leaves out those that are acknowledged.'
        destination:
          type: string
          description: 'Only downloads to this place.'
        newestFirst:
          type: boolean
          description: 'The latest comes first, not the oldest.'
        orderBy:
          type: string
          description: 'create_time, finish_time, size or id, each also with " desc" behind it for the reverse; create_time when empty. What has not ended, or has no known size, counts as the least.'
        search:
          type: string
          description: 'Only those with this text, in any case, in their id, or in the URL of one of their ends without its query.'
        needsAttention:
          type: boolean
          description: 'Only those that wait for somebody, see Summary.'
        attentionCode:
          type: string
          description: 'Only those that do for an error of this code.'
    ListTransfersResponse:
      x-go-name: ListTransfersAnswer
      type: object
      properties:
        transfers:
          type: array
          items:
            $ref: '#/components/schemas/Transfer'
        nextPageToken:
          type: string
          description: 'Empty on the last page.'
    BulkTransfersRequest:
      type: object
      additionalProperties: false
      properties:
        action:
          type: string
          enum: [START, PAUSE, RESUME, CANCEL, RETRY, ACKNOWLEDGE, DELETE]
        filter:
          $ref: '#/components/schemas/ListTransfersRequest'
        ids:
          type: array
          items:
            type: string
          description: 'In place of a filter, at most 10000.'
        dryRun:
          type: boolean
          description: 'Changes nothing and says what would be changed.'
        reason:
          type: string
          description: 'Of a cancel.'
    BulkTransfersResponse:
      x-go-name: BulkTransfersAnswer
      type: object
      properties:
        matched:
          type: integer
          format: int32
          description: 'How many the action fits, and the first 1000 of them.'
        ids:
          type: array
          items:
            type: string
        changed:
          type: integer
          format: int32
          description: 'How many it was done to.'
        refused:
          type: object
          additionalProperties:
            $ref: '#/components/schemas/Error'
          description: 'Why it was not done to others, by id; the first 100 of them.'
    GetSummaryRequest:
      type: object
      additionalProperties: false
    Summary:
      type: object
      description: 'Summary says in numbers what the cluster does.'
      properties:
        transfers:
          type: object
          additionalProperties: {type: integer, format: int32}
          description: 'How many there are, by status; each status is there.'
        downloadRate:
          type: string
          format: int64
          description: 'Bytes a second of all downloads and of all uploads, over the last five seconds.'
        uploadRate:
          type: string
          format: int64
        needsAttention:
          type: integer
          format: int32
          description: 'Transfers that do not go on by themselves: failed ones whose end is not acknowledged, and those paused by a recoverable error.'
        attentionCodes:
          type: object
          additionalProperties: {type: integer, format: int32}
          description: 'The same by error code.'
        incomplete:
          type: boolean
          description: 'Some transfers are not counted: they are being handed over, or their node does not answer.'
    UpdateTransferRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
        etag:
          type: string
          description: 'Refused with etag.mismatch unless it is the current one; ignored if empty.'
        url:
          type: string
        headers:
          type: array
          items:
            $ref: '#/components/schemas/Header'
          description: 'Each takes the place of those of its name; of all when replaceHeaders is set.'
        replaceHeaders:
          type: boolean
        priority:
          type: string
          enum: [LOW, DEFAULT, HIGH]
        costPolicy:
          type: string
          enum: [DEFAULT, UNRESTRICTED_ONLY, ALWAYS]
        limitRate:
          type: string
          format: int64
        removeHeaders:
          type: array
          items:
            type: string
          description: 'Names of headers to be removed.'
        appendHeaders:
          type: array
          items:
            $ref: '#/components/schemas/Header'
          description: 'Added to those of the same name.'
        completionGroup:
          type: string
          description: 'Joins a completion group; one that it belongs to must have ended.'
        group:
          type: string
          description: 'Moves to another transfer group, to none when empty.'
        network:
          $ref: '#/components/schemas/Network'
          description: 'Replaces all of it.'
        startTime:
          type: string
          format: date-time
          description: 'A time that has passed lets the transfer run.'
        whileAttached:
          type: boolean
    StartTransferRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    PauseTransferRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
        unattended:
          type: boolean
          description: 'The caller only stops working on it, for the reason SYSTEM_POLICY: another one that works on it resumes it. Changes nothing if a user has paused it.'
    ResumeTransferRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    CancelTransferRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
        reason:
          type: string
    RetryTransferRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    AcknowledgeTransferRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    DeleteTransferRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    DeleteTransferResponse:
      x-go-name: DeleteTransferAnswer
      type: object
    WatchTransfersRequest:
      type: object
      additionalProperties: false
      properties:
        ids:
          type: array
          items:
            type: string
          description: 'All transfers, without an end, when empty.'
        skipQueued:
          type: boolean
          description: 'The caller has just created the transfers: the first state of those that still wait for their first slot may be left out.'
    WatchTransfersResponse:
      x-go-name: WatchTransfersAnswer
      type: object
      properties:
        transfer:
          $ref: '#/components/schemas/Transfer'
        addedRanges:
          type: array
          description: 'What was stored since this stream told of the transfer last; at first, all.'
          items:
            $ref: '#/components/schemas/Range'
        restarted:
          type: boolean
          description: 'The download has begun again since then: what was stored before is void.'
    SpoolSourceRequest:
      type: object
      additionalProperties: false
      properties:
        data:
          type: string
          format: byte
    SpoolSourceResponse:
      x-go-name: SpoolSourceAnswer
      type: object
      properties:
        url:
          type: string
          description: 'The source of the upload, with upload.spooled.'
        size:
          type: string
          format: int64
    ReadTransferRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
        offset:
          type: string
          format: int64
    ReadTransferResponse:
      x-go-name: ReadTransferAnswer
      type: object
      properties:
        data:
          type: string
          format: byte
    LinkContentRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
        ttl:
          type: string
          description: 'How long the link works: 1 second to 7 days; a day when absent.'
    LinkContentResponse:
      x-go-name: LinkContentAnswer
      type: object
      properties:
        path:
          type: string
          description: 'Path and query, to be put behind the URL of any server of the cluster.'
        expireTime:
          type: string
          format: date-time
    FindResultRequest:
      type: object
      additionalProperties: false
      properties:
        transfer:
          $ref: '#/components/schemas/Transfer'
          description: 'The download, as for CreateTransfer.'
        adopt:
          type: boolean
          description: 'Also accepts a destination for which no download is recorded, if it has the size of the source and is not older. It is recorded as a skipped transfer with the given id.'
    FindResultResponse:
      x-go-name: FindResultAnswer
      type: object
      properties:
        transfer:
          $ref: '#/components/schemas/Transfer'
          description: 'The completed transfer whose result is current; absent if the content must be downloaded.'
    InspectSourceRequest:
      type: object
      additionalProperties: false
      properties:
        transfer:
          $ref: '#/components/schemas/Transfer'
        etag:
          type: string
          description: 'What is there already, as an earlier answer named it: the entity tag, and the date of the last modification.'
        lastModified:
          type: string
        readBytes:
          type: string
          format: int64
          description: 'How much of the content to answer with, at most 4 MiB; none when 0.'
    InspectSourceResponse:
      x-go-name: InspectSourceAnswer
      type: object
      properties:
        response:
          $ref: '#/components/schemas/Response'
        fileName:
          type: string
          description: 'What the server calls the file, made safe; empty when it does not say.'
        size:
          type: string
          format: int64
          description: 'Absent when unknown.'
        etag:
          type: string
        lastModified:
          type: string
        unchanged:
          type: boolean
          description: 'The source still has what is there already.'
        content:
          type: string
          format: byte
    ExplainTransferRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    ExplainTransferResponse:
      x-go-name: ExplainTransferAnswer
      type: object
      properties:
        transfer:
          $ref: '#/components/schemas/Transfer'
        reasons:
          type: array
          items:
            type: string
          description: 'One sentence each, the binding constraint first.'
    Node:
      type: object
      description: 'Node is one member of the cluster, as the node that answers sees it.'
      properties:
        name:
          type: string
        state:
          type: string
          enum: [ALIVE, DRAINING, SUSPECT, DEAD]
          description: 'DRAINING serves, and gives away what it has; SUSPECT does not answer, and what it has stays its own for now.'
        apiAddr:
          type: string
          description: 'Addresses are host:port, as other nodes reach them.'
        remoteAddr:
          type: string
        gossipAddr:
          type: string
        epoch:
          type: string
          format: int64
          description: 'Counts the lives of its process.'
        shards:
          type: integer
          format: int32
          description: 'How many shards it owns.'
        transfers:
          $ref: '#/components/schemas/NodeTransfers'
        version:
          type: string
        cordoned:
          type: boolean
          description: 'True while it is given nothing new; absent otherwise.'
    NodeTransfers:
      type: object
      description: 'NodeTransfers counts the transfers of a node.'
      properties:
        running:
          type: integer
          format: int32
        queued:
          type: integer
          format: int32
    Link:
      type: object
      description: 'A network link whose limits transfers share.'
      properties:
        name:
          type: string
        class:
          type: string
          description: 'free, metered or expensive.'
        hosts:
          type: array
          items:
            type: string
          description: 'What it is for; everything that no other link names when empty.'
        downRate:
          type: string
          format: int64
          description: 'Bytes a second now; 0 while it is closed, absent without a limit.'
        upRate:
          type: string
          format: int64
        budget:
          $ref: '#/components/schemas/LinkBudget'
        price:
          type: number
          format: double
          description: 'What 1 GB costs, 0 if nobody has said.'
        openings:
          type: array
          items:
            $ref: '#/components/schemas/LinkOpening'
          description: 'When somebody has opened it, the last first.'
    LinkBudget:
      type: object
      properties:
        bytes:
          type: string
          format: int64
        usedBytes:
          type: string
          format: int64
          description: 'Used since startTime, what nodes have taken and not used yet included.'
        startTime:
          type: string
          format: date-time
        endTime:
          type: string
          format: date-time
    LinkOpening:
      type: object
      properties:
        time:
          type: string
          format: date-time
        endTime:
          type: string
          format: date-time
        by:
          type: string
          description: 'Who asked for it.'
    ListLinksRequest:
      type: object
      additionalProperties: false
    ListLinksResponse:
      type: object
      x-go-name: ListLinksAnswer
      properties:
        links:
          type: array
          items:
            $ref: '#/components/schemas/Link'
    OpenLinkRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
        duration:
          type: string
          description: 'Such as "7200s", at most 31 days; 0 ends an opening.'
        by:
          type: string
          description: 'Who asks, in at most 1024 bytes.'
    ListNodesRequest:
      type: object
      additionalProperties: false
    ListNodesResponse:
      x-go-name: ListNodesAnswer
      type: object
      properties:
        nodes:
          type: array
          items:
            $ref: '#/components/schemas/Node'
    GetNodeRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
    DrainNodeRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
    CordonNodeRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
    UncordonNodeRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
    CompletionGroup:
      type: object
      description: 'CompletionGroup is a set of transfers with a task that runs once, when all of them have ended.'
      properties:
        id:
          type: string
          description: '1 to 128 of [A-Za-z0-9_-], beginning with a letter or digit. Made by the server when empty.'
        enabled:
          type: boolean
          description: 'Output only.'
          readOnly: true
        status:
          type: string
          enum: [OPEN, ENABLED, TRIGGERED, DONE, FAILED]
          description: 'Output only.'
          readOnly: true
        members:
          $ref: '#/components/schemas/CompletionMembers'
          description: 'Output only.'
          readOnly: true
        task:
          $ref: '#/components/schemas/TaskSummary'
          description: 'Output only; absent before the group has fired, and when it has no task.'
          readOnly: true
        webhook:
          $ref: '#/components/schemas/Webhook'
          description: 'The task, at most one of the three; without one the group only waits.'
        exec:
          type: string
          description: 'The name of a command that the nodes'' configuration has.'
        submit:
          $ref: '#/components/schemas/SubmitTemplate'
          description: 'Starts further transfers.'
        policy:
          type: string
          enum: [ALL_FINISHED, ALL_SUCCEEDED, QUORUM]
          description: 'ALL_FINISHED when unspecified.'
        quorum:
          type: integer
          format: int32
          description: 'For QUORUM.'
        deadline:
          type: string
          format: date-time
          description: 'When the group is enabled and this has passed, members that have not ended are canceled.'
        autoEnableAfter:
          type: string
          pattern: '^-?(0|[1-9][0-9]*)(\.[0-9]{1,9})?s$'
          description: 'Enables the group so long after its creation, if nobody did. Seconds with an s, such as 3600s.'
        startOnEnable:
          type: boolean
          description: 'Enabling starts members that are IDLE; true when absent.'
        labels:
          type: object
          additionalProperties: {type: string}
        parent:
          type: string
          description: 'Output only: the group whose failed members this one retries.'
          readOnly: true
        createTime:
          type: string
          format: date-time
        enableTime:
          type: string
          format: date-time
        finishTime:
          type: string
          format: date-time
        etag:
          type: string
          description: 'Changes with every change of the record.'
        error:
          $ref: '#/components/schemas/Error'
          description: 'Output only: why it is FAILED.'
          readOnly: true
        notifications:
          type: array
          items:
            $ref: '#/components/schemas/Notification'
          description: 'Told once, when the group has fired or failed.'
    CompletionMembers:
      type: object
      properties:
        total:
          type: integer
          format: int32
        completed:
          type: integer
          format: int32
        failed:
          type: integer
          format: int32
        canceled:
          type: integer
          format: int32
        waitingOn:
          type: array
          items:
            type: string
          description: 'Members that have not ended, at most 100.'
    TaskSummary:
      type: object
      description: 'TaskSummary is what a completion group shows of its task.'
      properties:
        id:
          type: string
        status:
          type: string
          enum: [PENDING, RUNNING, SUCCEEDED, DEAD_LETTER]
        attempts:
          type: integer
          format: int32
    SubmitTemplate:
      type: object
      description: 'SubmitTemplate makes one transfer of each completed member.'
      properties:
        transfer:
          $ref: '#/components/schemas/Transfer'
          description: 'Its texts (source, destination, label values, group) may hold {id}, {name}, {destination}, {group} and {task}: id and destination of the member, the last segment of that destination, the completion group and the task. The id of a new transfer follows from task and member.'
    CreateCompletionGroupRequest:
      type: object
      additionalProperties: false
      properties:
        completionGroup:
          $ref: '#/components/schemas/CompletionGroup'
        again:
          type: boolean
          description: 'Makes a new group in place of one with this id that has ended. A webhook of the same URL keeps its secret unless another is given.'
    GetCompletionGroupRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    ListCompletionGroupsRequest:
      type: object
      additionalProperties: false
      properties:
        pageSize:
          type: integer
          format: int32
          description: 'At most 1000; 100 when 0.'
        pageToken:
          type: string
        statuses:
          type: array
          items:
            type: string
            enum: [OPEN, ENABLED, TRIGGERED, DONE, FAILED]
    ListCompletionGroupsResponse:
      x-go-name: ListCompletionGroupsAnswer
      type: object
      properties:
        completionGroups:
          type: array
          items:
            $ref: '#/components/schemas/CompletionGroup'
          description: 'By id.'
        nextPageToken:
          type: string
    AddTransfersRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
        transfers:
          type: array
          items:
            type: string
    EnableCompletionGroupRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    RetryCompletionGroupRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    DeleteCompletionGroupRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    DeleteCompletionGroupResponse:
      x-go-name: DeleteCompletionGroupAnswer
      type: object
    Group:
      type: object
      description: 'Group is a queue of transfers: it decides in which order they run and how many of them at a time.'
      properties:
        name:
          type: string
          description: '1 to 128 of [A-Za-z0-9_.-], beginning with a letter or digit.'
        behavior:
          type: string
          enum: [PARALLEL, SERIALIZED]
          description: 'PARALLEL when unspecified.'
        limit:
          type: integer
          format: int32
          description: 'How many run at a time; 0 is no limit. Always 1 when serialized.'
        strictOrder:
          type: boolean
          description: 'A member that is paused, or waits to try again, keeps its turn: nothing overtakes it.'
        paused:
          type: boolean
          description: 'Output only: no member runs.'
          readOnly: true
        labels:
          type: object
          additionalProperties: {type: string}
        createTime:
          type: string
          format: date-time
        updateTime:
          type: string
          format: date-time
        etag:
          type: string
          description: 'Changes with every change of the record; give it to update conditionally.'
        timetable:
          type: string
          description: 'When members run, by the clocks of the nodes: "22:00,off 06:00,0" is from 22:00 to 6:00. Always when empty.'
        members:
          $ref: '#/components/schemas/GroupMembers'
          description: 'Output only: those that have not ended.'
          readOnly: true
    GroupMembers:
      type: object
      properties:
        total:
          type: integer
          format: int32
        running:
          type: integer
          format: int32
        queued:
          type: integer
          format: int32
        paused:
          type: integer
          format: int32
        order:
          type: array
          items:
            type: string
          description: 'Ids in the order in which they run, at most 1000; not in lists.'
    CreateGroupRequest:
      type: object
      additionalProperties: false
      properties:
        group:
          $ref: '#/components/schemas/Group'
    GetGroupRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
    ListGroupsRequest:
      type: object
      additionalProperties: false
      properties:
        pageSize:
          type: integer
          format: int32
          description: 'At most 1000; 100 when 0.'
        pageToken:
          type: string
    ListGroupsResponse:
      x-go-name: ListGroupsAnswer
      type: object
      properties:
        groups:
          type: array
          items:
            $ref: '#/components/schemas/Group'
          description: 'By name.'
        nextPageToken:
          type: string
    UpdateGroupRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
        etag:
          type: string
          description: 'Refused with etag.mismatch unless it is the current one; ignored if empty.'
        behavior:
          type: string
          enum: [PARALLEL, SERIALIZED]
        limit:
          type: integer
          format: int32
        timetable:
          type: string
        strictOrder:
          type: boolean
    DeleteGroupRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
    DeleteGroupResponse:
      x-go-name: DeleteGroupAnswer
      type: object
    PauseGroupRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
    ResumeGroupRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
    MoveTransferRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
        id:
          type: string
          description: 'The member to be moved.'
        where:
          type: string
          enum: [FIRST, LAST, BEFORE, AFTER, PLAY_FROM_HERE]
        other:
          type: string
          description: 'For BEFORE and AFTER.'
    Task:
      type: object
      description: 'Task is what runs once when a completion group has fired, until it has succeeded or is given up.'
      properties:
        id:
          type: string
          description: 'Follows from what triggered it, and is the webhook-id of every delivery.'
        status:
          type: string
          enum: [PENDING, RUNNING, SUCCEEDED, DEAD_LETTER]
        kind:
          type: string
          enum: [WEBHOOK, EXEC, SUBMIT, NOTIFICATION]
        completionGroup:
          type: string
          description: 'What triggered it: one of the two.'
        transfer:
          type: string
        attempts:
          type: integer
          format: int32
        attemptHistory:
          type: array
          items:
            $ref: '#/components/schemas/TaskAttempt'
          description: 'The last ones, oldest first.'
        nextAttemptTime:
          type: string
          format: date-time
          description: 'When a pending one tries again.'
        createTime:
          type: string
          format: date-time
        finishTime:
          type: string
          format: date-time
        error:
          $ref: '#/components/schemas/Error'
          description: 'Why it is DEAD_LETTER, or why the last attempt failed.'
        target:
          type: string
          description: 'Where it goes: a URL without query, a command''s name, a channel.'
        submitted:
          type: array
          items:
            type: string
          description: 'Transfers that a SUBMIT task has created.'
        etag:
          type: string
    TaskAttempt:
      type: object
      description: 'TaskAttempt is one delivery.'
      properties:
        startTime:
          type: string
          format: date-time
        endTime:
          type: string
          format: date-time
        node:
          type: string
        statusCode:
          type: integer
          format: int32
          description: 'Of a webhook''s answer; 0 when there was none.'
        exitCode:
          type: integer
          format: int32
          description: 'Of a command that ended by itself.'
        output:
          type: string
          description: 'The beginning of the answer, or the end of a command''s output: at most 4 KiB.'
        error:
          $ref: '#/components/schemas/Error'
          description: 'Absent when it succeeded.'
    GetTaskRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    ListTasksRequest:
      type: object
      additionalProperties: false
      properties:
        pageSize:
          type: integer
          format: int32
          description: 'At most 1000; 100 when 0.'
        pageToken:
          type: string
        statuses:
          type: array
          items:
            type: string
            enum: [PENDING, RUNNING, SUCCEEDED, DEAD_LETTER]
    ListTasksResponse:
      x-go-name: ListTasksAnswer
      type: object
      properties:
        tasks:
          type: array
          items:
            $ref: '#/components/schemas/Task'
          description: 'By id.'
        nextPageToken:
          type: string
    RedeliverTaskRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    UpdateTaskRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
        webhook:
          $ref: '#/components/schemas/Webhook'
          description: 'What is given takes the place of what the task has; headers that of all its headers.'
    CancelTaskRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    DeleteTaskRequest:
      type: object
      additionalProperties: false
      properties:
        id:
          type: string
    DeleteTaskResponse:
      x-go-name: DeleteTaskAnswer
      type: object
    WarmSet:
      type: object
      description: 'WarmSet is a list of URLs that is read again at each run. What is new at their servers is downloaded.'
      properties:
        name:
          type: string
          description: '1 to 64 of [A-Za-z0-9_-], beginning with a letter or digit.'
        download:
          $ref: '#/components/schemas/Transfer'
          description: 'What each download is like, such as its headers. Its source is where the list is, its destination the folder of the results. Priority is LOW when unspecified, the cost policy UNRESTRICTED_ONLY.'
        manifest:
          type: string
          format: byte
          description: 'Input only: the list itself, in place of download.source; at most 1 MiB.'
          writeOnly: true
        completionGroup:
          $ref: '#/components/schemas/CompletionGroup'
          description: 'What the completion group of each run is like, such as its webhook. Runs that find nothing new have none.'
        every:
          type: string
          pattern: '^-?(0|[1-9][0-9]*)(\.[0-9]{1,9})?s$'
          description: 'It runs so long after the beginning of the last run, or as a cron expression of five fields says, by the clock of the node. Without both it runs when it is made, and whenever RunWarmSet is called.'
        cron:
          type: string
        maxItems:
          type: integer
          format: int32
          description: 'At most 5000; 1000 when 0.'
        maxBytes:
          type: string
          format: int64
          description: 'Of all items together; 0 is no limit.'
        keep:
          type: integer
          format: int32
          description: 'How many versions of each item are kept; 1 when 0. Each of several has a name of its own, which begins with the time of its run.'
        running:
          type: boolean
          description: 'A run is under way.'
          readOnly: true
        run:
          type: string
          description: 'Id of the last run, and of its completion group if it has one.'
          readOnly: true
        createTime:
          type: string
          format: date-time
          readOnly: true
        runTime:
          type: string
          format: date-time
          readOnly: true
        successTime:
          type: string
          format: date-time
          description: 'When the last run began in which nothing failed.'
          readOnly: true
        nextRunTime:
          type: string
          format: date-time
          readOnly: true
        error:
          $ref: '#/components/schemas/Error'
          description: 'Why the last run has failed as a whole, such as a list that cannot be read. What was known of the items stays.'
          readOnly: true
        counts:
          type: object
          additionalProperties:
            type: integer
            format: int32
          description: 'By outcome, in lower case; "pending" are those that are looked at or downloaded.'
          readOnly: true
        leftOut:
          type: integer
          format: int32
          description: 'How many the list has beyond maxItems.'
          readOnly: true
        listWarnings:
          type: array
          items:
            type: string
          description: 'The fields of the list that the last run did not use, such as a checksum of an unsupported algorithm.'
          readOnly: true
        items:
          type: array
          items:
            $ref: '#/components/schemas/WarmItem'
          description: 'Absent in lists.'
          readOnly: true
    WarmItem:
      type: object
      description: 'WarmItem is one URL of a warm set.'
      properties:
        url:
          type: string
          description: 'Without query and userinfo.'
        outcome:
          type: string
          enum: [NEW, UNCHANGED, FAILED, SKIPPED]
        error:
          $ref: '#/components/schemas/Error'
          description: 'Why it failed or was skipped.'
        transfer:
          type: string
          description: 'Its download in the last run.'
        destination:
          type: string
          description: 'The newest version that is there; absent before the first.'
        size:
          type: string
          format: int64
        time:
          type: string
          format: date-time
        older:
          type: array
          items:
            type: string
          description: 'Destinations of older versions, the newest first.'
        warnings:
          type: array
          items:
            $ref: '#/components/schemas/Error'
          description: 'The warnings of the download of the newest version.'
    CreateWarmSetRequest:
      type: object
      additionalProperties: false
      properties:
        warmSet:
          $ref: '#/components/schemas/WarmSet'
        replace:
          type: boolean
          description: 'Gives a set that exists the new settings. Items keep their versions.'
    GetWarmSetRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
    ListWarmSetsRequest:
      type: object
      additionalProperties: false
      properties:
        pageSize:
          type: integer
          format: int32
          description: 'At most 1000; 100 when 0.'
        pageToken:
          type: string
    ListWarmSetsResponse:
      x-go-name: ListWarmSetsAnswer
      type: object
      properties:
        warmSets:
          type: array
          items:
            $ref: '#/components/schemas/WarmSet'
          description: 'By name.'
        nextPageToken:
          type: string
    RunWarmSetRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
    DeleteWarmSetRequest:
      type: object
      additionalProperties: false
      properties:
        name:
          type: string
    DeleteWarmSetResponse:
      x-go-name: DeleteWarmSetAnswer
      type: object
