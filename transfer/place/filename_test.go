package place

import "testing"

func TestNameless(t *testing.T) {
	for url, want := range map[string]bool{
		"http://h/a.iso?sig=1": false, "http://h/latest": false, "http://h/linux-6.1": false, "http://h/README": false,
		"http://h/": true, "http://h": true, "http://h/download.php?id=1": true, "http://h/d?file=a.iso": true, "http://h/x/download": true,
	} {
		if got := Nameless(url); got != want {
			t.Errorf("Nameless(%q) = %v, want %v", url, got, want)
		}
	}
}
