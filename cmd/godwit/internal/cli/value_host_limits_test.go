package cli

import "testing"

// An accepted value is in range, and survives the round trip with which flags override a configuration file.
func FuzzHostLimits(f *testing.F) {
	for _, text := range []string{"", "0", "4", "0.5", "-1", "NaN", "Inf", "1e400", "10/s", "4294967297"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var first, second HostLimits
		if first.Connections.Set(text) == nil {
			if got := first.Message().GetConnections(); got < 0 || int(got) != int(first.Connections) {
				t.Errorf("%q is sent as %d connections", text, got)
			}
		}
		if first.RequestRate.Set(text) == nil {
			err := second.RequestRate.Set(first.RequestRate.String())
			if err != nil || second.RequestRate != first.RequestRate || first.RequestRate < 0 {
				t.Errorf("%q is the rate %v, and then %v, %v", text, first.RequestRate, second.RequestRate, err)
			}
		}
	})
}
