package attach

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestPlacesThatAViewShares(t *testing.T) {
	home, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(home+"/opt", 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("opt", home+"/link"); err != nil {
		t.Fatal(err)
	}
	host := View{Mount: "m", Network: "n", User: "u", UID: 1000, Mounts: map[string]string{"/": "8:1/"}}
	with := func(change func(*View)) View {
		v := host
		v.Mounts = maps.Clone(host.Mounts)
		change(&v)
		return v
	}
	// A sandbox has a user namespace, a private folder, and the home folder mounted onto itself.
	sandbox := with(func(v *View) {
		v.Mount = "other"
		v.User = "other"
		v.Mounts[home] = "8:1" + home
		v.Mounts[home+"/opt"] = "0:30/"
	})
	vpn := with(func(v *View) { v.Network = "other" })
	container := with(func(v *View) {
		v.User = "other"
		v.UID = 0
	})
	local := func(name string) string { return place.FileURL(home + "/" + name) }
	for name, tc := range map[string]struct {
		view         View
		url, differs string
	}{
		"second terminal after a mount": {with(func(v *View) { v.Mounts[home] = "8:17/" }), local("a"), ""},
		"sudo":                          {with(func(v *View) { v.UID = 0 }), local("a"), ""},
		"earlier release":               {View{}, "https://example.com/a", ""},
		"shared file":                   {sandbox, local("optional"), ""},
		"shared network":                {sandbox, "https://example.com/a", ""},
		"private file":                  {sandbox, local("opt/new/a"), "mount"},
		"link to a private folder":      {sandbox, local("link/a"), "mount"},
		"folder around a private one":   {sandbox, local(""), "mount"},
		"server beside a VPN":           {vpn, "s3://bucket/a", "network"},
		"file beside a VPN":             {vpn, local("a"), ""},
		"root of a container":           {container, local("a"), "user"},
	} {
		for _, err := range []error{tc.view.check(host, place.Place{}, place.Of(tc.url)), host.check(tc.view, place.Of(tc.url))} {
			if (err != nil) != (tc.differs != "") || (err != nil && !strings.Contains(err.Error(), tc.differs+" namespace")) {
				t.Errorf("%s: the error is %v; want one for the namespace %q", name, err, tc.differs)
			}
		}
	}
}

func TestGroupsThatANodeLacks(t *testing.T) {
	project := t.TempDir()
	public := t.TempDir()
	if err := errors.Join(os.Chmod(filepath.Dir(project), 0o755), os.Chmod(project, 0o770), os.Chmod(public, 0o755)); err != nil {
		t.Fatal(err)
	}
	const user = 4242
	owning := grantingGroup(project, user)
	if group := grantingGroup(project, os.Geteuid()); group != -1 {
		t.Errorf("the owner of a folder needs its group %d", group)
	}
	for name, tc := range map[string]struct {
		command, node []int
		uid           int
		url           string
		refused       bool
	}{
		"new primary group":            {[]int{4711, 7}, []int{7}, user, place.FileURL(project + "/a"), true},
		"new group of the folder":      {[]int{4711, owning}, []int{4711}, user, place.FileURL(project + "/new/a"), true},
		"new group of a public folder": {[]int{4711, owning}, []int{4711}, user, place.FileURL(public + "/a"), false},
		"new group of other folders":   {[]int{4711, 4712}, []int{4711}, user, place.FileURL(project + "/a"), false},
		"primary group that both have": {[]int{4711, 7}, []int{7, 4711}, user, place.FileURL(project + "/a"), false},
		"fewer groups":                 {[]int{7}, []int{7, owning}, user, place.FileURL(project + "/a"), false},
		"server":                       {[]int{4711}, []int{7}, user, "s3://bucket/a", false},
		"root":                         {[]int{4711}, []int{0}, 0, place.FileURL(project + "/a"), false},
		"earlier release":              {nil, []int{7}, user, place.FileURL(project + "/a"), false},
	} {
		command := View{Mount: "m", UID: tc.uid, Groups: tc.command}
		node := View{Mount: "m", UID: tc.uid, Groups: tc.node}
		if err := command.check(node, place.Of(tc.url), place.Of("https://example.com/a")); (err != nil) != tc.refused {
			t.Errorf("%s: the error is %v", name, err)
		}
	}
	command := View{Mount: "m", UID: user, Groups: []int{4711, 7}}
	upload := request.Spec{}
	upload.Source.Place = place.Of(place.FileURL(public + "/a"))
	upload.Destination.Place = place.Of("https://example.com/a")
	if err := command.check(View{Mount: "m", UID: user, Groups: []int{7}}, upload.Places()...); err != nil {
		t.Errorf("an upload with a new primary group: %v", err)
	}
}

func TestResumedWorkHasTheGroupOfItsCommand(t *testing.T) {
	for name, tc := range map[string]struct{ uid, stored, want int }{
		"a group of the user":        {1000, 7, 7},
		"a group that the user left": {1000, 8, 100},
		"earlier release":            {1000, 0, 100},
		"root":                       {0, 8, 8},
	} {
		login := View{UID: tc.uid, User: OwnView().User, Groups: []int{100, 0, 7}}
		if got := login.WithGroup(tc.stored).Group(); got != tc.want {
			t.Errorf("%s: files get the group %d, want %d", name, got, tc.want)
		}
	}
}
