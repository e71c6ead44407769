package progress

import "testing"

func TestShortPath(t *testing.T) {
	others := []string{"/a/measurements-north-of-the-river.csv", "/a/measurements-south-of-the-river.csv"}
	for whole, want := range map[string]string{
		"work/a.iso":                      "work/a.iso",
		"/srv/data/2026/may/a.iso":        "/…/2026/may/a.iso",
		"s3://lake/data/2026/may/":        "s3://lake/…/may/",
		"sftp://files.example.com/in/a.x": "…/a.x",
		"写真/夏の写真と動画をまとめたもの.tar":           "夏の写真と動…の.tar",
		others[0]: "…north-of-the…er.csv",
	} {
		if got := ShortPath(whole, others, 20); got != want {
			t.Errorf("%s is shortened to %s, want %s", whole, got, want)
		}
	}
}

func TestTheNodeOfACommandIsNotNamed(t *testing.T) {
	for name, want := range map[string]string{"n1": "on n1", "local": "", "": ""} {
		if got := OnNode(name); got != want {
			t.Errorf("the node %q is %q, want %q", name, got, want)
		}
	}
}
