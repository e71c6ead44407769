version: v2
inputs:
  - directory: ../../protos
    paths: [../../protos/godwit/v1]
plugins:
  - local: protoc-gen-es
    out: gen
    opt: [target=ts, import_extension=ts, erasable_syntax=true] # so that Node.js runs the files as they are
