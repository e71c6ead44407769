# Turns the events of go test -json into what go test prints without -v: the result of each package, and the output
# of the tests that have failed or have never ended. Run it with jq -nrj.
foreach inputs as $event ({held: {}};
  ($event.Package // "") as $package
  | .text = ""
  | if $event.Output and $event.Test then
      .held[$package][$event.Test] += [$event.Output | select(startswith("=== ") | not)]
    elif $event.Output then
      .text = ($event.Output | if . == "PASS\n" then "" else . end)
    elif $event.Action | IN("pass", "skip", "fail") | not then
      .
    elif $event.Test then
      .text = if $event.Action == "fail" then .held[$package][$event.Test] | add else "" end
      | del(.held[$package][$event.Test])
    else
      .text = ([.held[$package][]?[]] | add)
      | del(.held[$package])
    end;
  .text // "")
