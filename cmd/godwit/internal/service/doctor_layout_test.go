package service

import (
	"strings"
	"testing"

	"godwit/node"
)

func TestFindingsFitTheTerminal(t *testing.T) {
	var out strings.Builder
	printByArea(&out, []node.Finding{
		{Severity: node.SeverityOK, Area: "configuration", Check: "values", Detail: "all values are valid"},
		{Severity: node.SeverityWarning, Area: "state store", Check: "connections", Detail: "a node needs 2, and up to 10 under load"},
		{Severity: node.SeverityError, Area: "state store", Check: "writes", Detail: "denied"},
	}, nil, 40)
	const want = `configuration
  ok       values: all values are valid
state store
  warning  connections: a node needs 2,
           and up to 10 under load
  error    writes: denied
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}
