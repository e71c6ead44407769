version: v2
inputs:
  - directory: ../../protos
    paths: [../../protos/godwit/v1]
plugins:
  - local: protoc-gen-es
    out: gen
    opt: [target=ts]
