package actorstest

import "godwit/transfer/hostlimit"

// HostConnections returns rules that limit each host to n connections across the whole cluster.
func HostConnections(n int) func() *hostlimit.Rules {
	rules, err := hostlimit.NewRules(hostlimit.Limits{Connections: n}, nil)
	if err != nil {
		panic(err)
	}
	return func() *hostlimit.Rules { return rules }
}
