# An example request for each method. TestOpenAPIExamples in node/systemtest sends them to a node in this order.
CreateGroup: {group: {name: reports, limit: 2}}
CreateTransfer:
  transfer:
    id: january
    source: {url: "https://example.com/january.csv", headers: [{name: Accept, value: text/csv}]}
    destination: {url: "file:///srv/files/in/january.csv"}
    ifExists: OVERWRITE
WatchTransfers: {ids: [january]}
GetTransfer: {id: january}
ExplainTransfer: {id: january}
ReadTransfer: {id: january, offset: "1024"}
LinkContent: {id: january, ttl: 3600s}
AcknowledgeTransfer: {id: january}
InspectSource: {transfer: {source: {url: "https://example.com/january.csv"}}}
FindResult:
  transfer:
    source: {url: "https://example.com/january.csv"}
    destination: {url: "file:///srv/files/in/january.csv"}
EnsureTransfer:
  transfer:
    source: {url: "https://example.com/january.csv"}
    destination: {url: "file:///srv/files/latest.csv"}
EnsureTransfers:
  transfers:
    - source: {url: "https://example.com/january.csv"}
      destination: {url: "file:///srv/files/newest.csv"}
  options: {ifNewer: true}
SpoolSource: {data: aGVsbG8K}

PauseGroup: {name: reports}
CreateTransfers:
  transfers:
    - id: february
      source: {url: "https://example.com/february.csv"}
      destination: {url: "file:///srv/files/february.csv"}
      group: reports
    - id: march
      source: {url: "https://example.com/march.csv"}
      destination: {url: "file:///srv/files/march.csv"}
UpdateTransfer: {id: february, priority: HIGH}
StartTransfer: {id: february}
MoveTransfer: {name: reports, id: february, where: FIRST}
PauseTransfer: {id: february}
ResumeTransfer: {id: february}
CancelTransfer: {id: february, reason: no longer needed}
DeleteTransfer: {id: february}
RetryTransfer: {id: march}
ListTransfers: {statuses: [RUNNING, FAILED], newestFirst: true}
BulkTransfers: {action: RETRY, filter: {statuses: [FAILED]}, dryRun: true}
GetSummary: {}
ResumeGroup: {name: reports}
UpdateGroup: {name: reports, limit: 4}
GetGroup: {name: reports}
ListGroups: {pageSize: 20}
DeleteGroup: {name: reports}

CreateCompletionGroup: {completionGroup: {id: quarter, webhook: {url: "https://example.com/hook"}}}
AddTransfers: {id: quarter, transfers: [january, march]}
EnableCompletionGroup: {id: quarter}
GetCompletionGroup: {id: quarter}
ListCompletionGroups: {statuses: [OPEN]}
GetTask: {id: task_quarter}
ListTasks: {statuses: [DEAD_LETTER]}
UpdateTask: {id: task_quarter, webhook: {timeout: 60s}}
CancelTask: {id: task_quarter}
RetryCompletionGroup: {id: quarter}
RedeliverTask: {id: task_quarter}
DeleteTask: {id: task_quarter}
DeleteCompletionGroup: {id: quarter}
CancelCompletionGroup: {id: mistake}

CreateSync:
  sync:
    name: mirror
    template:
      source: {url: "file:///srv/files/in/"}
      destination: {url: "file:///srv/files/out/"}
    filter: {include: ["*.csv"]}
  run: true
NameSync:
  command: cp
  sync:
    template:
      source: {url: "file:///srv/files/in/"}
      destination: {url: "file:///srv/files/out/"}
WatchSync: {name: mirror, run: 1}
GetSync: {name: mirror}
ListSyncs: {statuses: [COMPLETED, INCOMPLETE]}
ExplainSync: {name: mirror}
ListSyncEntries: {name: mirror, outcomes: [NEW, FAILED]}
VerifySync: {name: mirror, content: true}
ApproveSync: {name: archive, run: 1}
UpdateSync: {sync: {name: mirror, filter: {exclude: ["*.tmp"]}}, updateMask: filter.exclude}
AcknowledgeSync: {name: mirror}
PauseSync: {name: mirror}
ResumeSync: {name: mirror}
RunSync: {name: mirror, dryRun: true}
CancelSync: {name: mirror}
DeleteSync: {name: mirror}

CreateRemote: {remote: {name: inbox, url: "file:///srv/files/in/"}}
UpdateRemote: {remote: {name: inbox, readOnly: true}, updateMask: readOnly}
GetRemote: {name: inbox}
ListRemotes: {pageSize: 20}
ListEntries: {url: "inbox:", recursive: true}
ComparePlaces: {source: {url: "inbox:"}, destination: {url: "file:///srv/files/out/"}}
CompareNames: {folder: {url: "file:///srv/files/out/"}, name: a.txt, other: A.txt}
PlanRemoval: {place: {url: "file:///srv/files/out/"}, recursive: true}
RemoveEntries: {place: {url: "file:///srv/files/out/"}, entries: [{path: old/, dir: true}]}
DeleteRemote: {name: inbox}

CreateWarmSet:
  warmSet:
    name: catalog
    download:
      source: {url: "https://example.com/urls.txt"}
      destination: {url: "file:///srv/files/catalog/"}
    every: 3600s
RunWarmSet: {name: catalog}
GetWarmSet: {name: catalog}
ListWarmSets: {pageSize: 20}
DeleteWarmSet: {name: catalog}

GetCaller: {}
CreateNamespace: {namespace: {name: research, roots: [/srv/files/research]}}
UpdateNamespace: {namespace: {name: research, maxRunning: 10}, updateMask: maxRunning}
GetNamespace: {name: research}
ListNamespaces: {}
DeleteNamespace: {name: research}
CreateToken: {name: ci, role: writer, ttl: 86400s}
ListTokens: {}
RevokeToken: {name: ci}
CreateBinding: {binding: {issuer: sso, group: analysts, role: viewer}}
ListBindings: {}
DeleteBinding: {id: "317b13bad968"}

ListLinks: {}
OpenLink: {name: satellite, duration: 1800s, by: alice}
ListNodes: {}
ListHosts: {}
GetNode: {name: n1}
CordonNode: {name: n1}
UncordonNode: {name: n1}
DeleteNode: {name: n2}
DrainNode: {name: n1}
