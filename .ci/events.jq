# Converts the events of go test -json to what go test prints without -v: the result of each package, and the output
# of the tests that failed or never finished. Run it with jq -nrj.
foreach inputs as $event ({buffered: {}};
  ($event.Package // "") as $package
  | .text = ""
  | if $event.Output and $event.Test then
      .buffered[$package][$event.Test] += [$event.Output | select(startswith("=== ") | not)]
    elif $event.Output then
      .text = ($event.Output | if . == "PASS\n" then "" else . end)
    elif $event.Action | IN("pass", "skip", "fail") | not then
      .
    elif $event.Test then
      .text = if $event.Action == "fail" then .buffered[$package][$event.Test] | add else "" end
      | del(.buffered[$package][$event.Test])
    else
      .text = ([.buffered[$package][]?[]] | add)
      | del(.buffered[$package])
    end;
  .text // "")
