//go:build integration || race

package systemtest

import (
	"encoding/base64"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/ftp/ftptest"
)

func TestRemovalKeepsWhatWasNotPlanned(t *testing.T) {
	p := newParity(t)
	folder := filepath.Join(p.root, "d")
	write := func(name, content string) {
		_ = os.Mkdir(folder, 0o700)
		if err := os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("changed", "1")
	write("planned", "1")
	req := &pb.RemoveEntriesRequest{Place: &pb.Endpoint{Url: "file://" + folder}}
	for response, err := range p.c.PlanRemoval(p.ctx, &pb.PlanRemovalRequest{Place: req.GetPlace(), Recursive: true}) {
		req.Entries = append(req.Entries, nodetest.Must(response, err)(p).GetEntries()...)
	}
	write("changed", "22")
	write("new", "1")
	var got []string
	for _, entry := range nodetest.Must(p.c.RemoveEntries(p.ctx, req))(p) {
		got = append(got, entry.GetPath()+":"+entry.GetError().GetCode())
	}
	if want := []string{"changed:source.changed", "planned:", ":dest.exists"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	p.lists("file://"+folder, "changed", "new")
}

func TestRemovalsAndComparisonsObeyTheFileRoots(t *testing.T) {
	p := newParity(t, func(c *config.Config) { c.FileRoots = append(c.FileRoots, c.DataDir) })
	data := p.cfg.DataDir
	outside := t.TempDir()
	for _, err := range []error{
		os.WriteFile(outside+"/f", nil, 0o600),
		os.WriteFile(data+"/state/f", nil, 0o600),
		os.Symlink(outside, p.root+"/out"),
		os.Symlink("state", data+"/link"),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, tc := range []struct{ folder, path string }{
		{outside, "f"},
		{p.root, "out/f"},
		{p.root, nodetest.Must(filepath.Rel(p.root, outside+"/f"))(p)},
		{data, "state/f"},
		{data, "link/f"},
	} {
		name := filepath.Join(tc.folder, tc.path)
		file := &pb.Endpoint{Url: "file://" + name}
		for _, req := range []*pb.RemoveEntriesRequest{
			{Place: &pb.Endpoint{Url: "file://" + tc.folder}, Entries: []*pb.Entry{{Path: tc.path}}},
			{Place: file, Entries: []*pb.Entry{{}}},
		} {
			entries, err := p.c.RemoveEntries(p.ctx, req)
			if _, gone := os.Stat(name); gone != nil || (err == nil && entries[0].GetError() == nil) {
				t.Fatalf("%v was not refused: %v", req, gone)
			}
		}
		for response, err := range p.c.ComparePlaces(p.ctx, &pb.ComparePlacesRequest{Source: file, Destination: file}) {
			if err == nil {
				t.Errorf("%s was compared: %v", name, response)
			}
		}
		folder := &pb.Endpoint{Url: "file://" + filepath.Dir(name)}
		if _, err := p.c.CompareNames(p.ctx, &pb.CompareNamesRequest{Folder: folder, Name: "a", Other: "A"}); err == nil {
			t.Errorf("a probe was written beside %s, want a refusal", name)
		}
		top := &pb.ListEntriesRequest{Url: "file://" + tc.folder, Recursive: true, FollowLinks: true}
		for entry := range p.c.Entries(p.ctx, top) {
			if entry.GetPath() == tc.path {
				t.Errorf("a listing that follows links shows %s, want it omitted", name)
			}
		}
	}
}

func TestRemovalKeepsALinkToTheAuditLogAndRecordsTheTruePath(t *testing.T) {
	var log string
	p := newParity(t, func(c *config.Config) {
		root := c.FileRoots[0]
		log = root + "/audit"
		c.AuditLog = log
		if err := errors.Join(os.Symlink(t.TempDir()+"/log", log), os.WriteFile(root+"/f", nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	})
	folder := &pb.Endpoint{Url: "file://" + p.root + "/"}
	entries := []*pb.Entry{{Path: "audit", Link: new(true)}, {Path: "other", RawPath: []byte("f")}}
	nodetest.Must(p.c.RemoveEntries(p.ctx, &pb.RemoveEntriesRequest{Place: folder, Entries: entries}))(p)
	for _, err := range p.c.ComparePlaces(p.ctx, &pb.ComparePlacesRequest{Source: folder, Destination: folder}) {
		if err != nil {
			t.Fatal(err)
		}
	}
	p.stop()
	lines, text := nodetest.ReadAudit(t, log)
	byAction := map[string]nodetest.AuditLine{}
	for _, l := range lines {
		byAction[l.Action] = l
	}
	removal := byAction["PlaceService/RemoveEntries"]
	want := map[string]string{"url": folder.GetUrl(), "removed": "1", "error": "path.denied"}
	if !slices.Equal(removal.Targets, []string{"f"}) || !maps.Equal(removal.Details, want) ||
		byAction["PlaceService/ComparePlaces"].Details["destination"] != folder.GetUrl() {
		t.Errorf("the audit log has\n%s", text)
	}
}

func TestUnreadableFilesAndFoldersAreReported(t *testing.T) {
	p := newParity(t)
	folder := p.root + "/d"
	if err := os.CopyFS(folder, fstest.MapFS{"locked/f": {}, "locked.txt": {Data: []byte("1")}, "open": {}}); err != nil {
		t.Fatal(err)
	}
	server := ftptest.New(t, p.root)
	server.Refuse = func(command, argument string) string {
		if strings.HasSuffix(strings.TrimSuffix(argument, "/"), "locked") || (command == "RETR" && strings.Contains(argument, "locked")) {
			return "550 Permission denied"
		}
		return ""
	}
	login := "Basic " + base64.StdEncoding.EncodeToString([]byte(ftptest.User+":"+ftptest.Password))
	served := &pb.Endpoint{Url: "ftp://" + server.Addr + "/d", Headers: []*pb.Header{{Name: "Authorization", Value: login}}}
	var got []string
	for response, err := range p.c.ComparePlaces(p.ctx, &pb.ComparePlacesRequest{Source: &pb.Endpoint{Url: "file://" + folder}, Destination: served}) {
		for _, d := range nodetest.Must(response, err)(p).GetDifferences() {
			got = append(got, d.GetKind().String()+" "+d.GetPath())
		}
	}
	slices.Sort(got)
	for response, err := range p.c.PlanRemoval(p.ctx, &pb.PlanRemovalRequest{Place: served, Recursive: true}) {
		for _, entry := range nodetest.Must(response, err)(p).GetEntries() {
			got = append(got, entry.GetPath()+":"+entry.GetError().GetCode())
		}
	}
	if want := []string{"FAILED locked.txt", "FAILED locked/", "locked.txt:", "locked/:list.failed", "open:"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFollowAllStaysInsideTheFileRoot(t *testing.T) {
	p := newParity(t)
	outside := t.TempDir()
	if err := errors.Join(
		os.Mkdir(p.root+"/model", 0o700),
		os.WriteFile(p.root+"/blob", nil, 0o600),
		os.WriteFile(outside+"/f", nil, 0o600),
		os.Symlink("../blob", p.root+"/model/inside"),
		os.Symlink(outside+"/f", p.root+"/model/file"),
		os.Symlink(outside, p.root+"/model/folder"),
	); err != nil {
		t.Fatal(err)
	}
	isLink := map[string]bool{}
	req := &pb.ListEntriesRequest{Url: "file://" + p.root + "/model/", Recursive: true, FollowLinks: true, FollowOutside: true}
	for entry, err := range p.c.Entries(p.ctx, req) {
		if err != nil {
			t.Fatal(err)
		}
		isLink[entry.GetPath()] = entry.GetLink()
	}
	if want := map[string]bool{"inside": false, "file": true, "folder": true}; !maps.Equal(isLink, want) {
		t.Errorf("the entries that are links: %v, want %v", isLink, want)
	}
}
