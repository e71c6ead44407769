package pages

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/storage"
	"godwit/storage/storagetest"
	"godwit/syncs/filter"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// inMemory returns a store whose requests are counted.
func inMemory(t testing.TB) (*Store, *storagetest.Faults) {
	faults := storagetest.NewFaults(t, nil)
	return Open(faults.Records(storagetest.NewMemory()), Prefix("test", epoch)), faults
}

func synced(path string, run int64) plan.Entry {
	v := content.Version{Size: 3, ModTime: epoch}
	return plan.Entry{Path: path, Synced: &plan.Synced{Source: v, Destination: v, CRC64: 7, HasCRC64: true}, Outcome: plan.New, Run: run}
}

func failed(path string, run int64, code errcode.Code) plan.Entry {
	return plan.Entry{Path: path, Outcome: plan.Failed, Run: run, Err: errcode.Errorf(code, "cause")}
}

func pathOf(i int) string { return fmt.Sprintf("folder/%05d", i) }

// tableOf stores each entry as a page.
func tableOf(ctx context.Context, s *Store, run int64, entries ...plan.Entry) plan.Table {
	var refs []plan.PageRef
	for _, e := range entries {
		refs = append(refs, must(s.Put(ctx, run, []plan.Entry{e})))
	}
	return must(s.Append(ctx, run, nil, refs...))
}

func many(n int, run int64) (entries []plan.Entry) {
	for i := range n {
		entries = append(entries, synced(pathOf(i), run))
	}
	return entries
}

func collect(pages iter.Seq2[[]plan.Entry, error]) (all []plan.Entry, err error) {
	for entries, err := range pages {
		if err != nil {
			return all, err
		}
		all = append(all, entries...)
	}
	return all, nil
}

func keys(ctx context.Context, s *Store) (all []string) {
	for object, err := range list(ctx, s.objects, Root) {
		all = append(all, must(object, err).Key)
	}
	return all
}

// fill gives every field below v a value that is not zero.
func fill(t *testing.T, v reflect.Value, n *int64) {
	*n++
	switch value := v.Addr().Interface().(type) {
	case *time.Time:
		*value = epoch.Add(time.Duration(*n) * 1001 * time.Millisecond)
		return
	case *error: // the cause of an error is not stored
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(t, v.Elem(), n)
	case reflect.Struct:
		for i := range v.NumField() {
			switch v.Type().Field(i).Name {
			case "Seen": // the time of an observation is not stored
			case "Reason", "Noun": // they are stored in place of the operation of an error
			default:
				fill(t, v.Field(i), n)
			}
		}
	case reflect.Array:
		for i := range v.Len() {
			fill(t, v.Index(i), n)
		}
	case reflect.String:
		v.SetString(fmt.Sprint("not UTF-8: \xff", *n))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Uint8:
		v.SetUint(uint64(*n%2 + 1))
	case reflect.Uint32, reflect.Uint64:
		v.SetUint(uint64(*n))
	case reflect.Int, reflect.Int64:
		v.SetInt(-*n)
	default:
		t.Fatalf("cannot fill a %s", v.Type())
	}
}

func TestNoFieldIsLost(t *testing.T) {
	var n int64
	entries := []plan.Entry{
		{Path: "a", Err: &errcode.Error{Code: errcode.PathInvalid, Reason: errcode.Misnamed}},
		{},
		{Path: "z", Source: &content.Version{ModTime: time.Unix(0, 0).UTC()}},
	}
	fill(t, reflect.ValueOf(&entries[1]).Elem(), &n)
	s, _ := inMemory(t)
	if got := must(s.Get(t.Context(), must(s.Put(t.Context(), 1, entries)))); !reflect.DeepEqual(got, entries) {
		t.Errorf("read %+v, want %+v", got, entries)
	}
	var ref plan.PageRef
	fill(t, reflect.ValueOf(&ref).Elem(), &n)
	if got := RefOf(RefProto(ref)); got != ref {
		t.Errorf("read %+v, want %+v", got, ref)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(must(encode(EntriesProto(append(many(3, 1), failed("z", 1, errcode.Status))))))
	f.Fuzz(func(t *testing.T, body []byte) {
		page, err := decode(body)
		if err != nil {
			return
		}
		TableOf(page.GetRefs()).Counts()
		entries, err := EntriesOf(page)
		if err != nil {
			return
		}
		var counts plan.Counts
		for i := range entries {
			counts.Count(&entries[i], 1)
		}
		once := must(encode(EntriesProto(entries)))
		if twice := must(encode(EntriesProto(must(EntriesOf(must(decode(once))))))); !slices.Equal(once, twice) {
			t.Errorf("the encoding changes from %x to %x", once, twice)
		}
	})
}

func TestLargeTable(t *testing.T) {
	ctx := t.Context()
	s, faults := inMemory(t)
	entries := many(fanOut*fanOut+fanOut+2, 1)
	entries[100] = failed(pathOf(100), 1, errcode.Status)
	table := tableOf(ctx, s, 1, entries...)
	if len(table) != 4 || table.Len() != int64(len(entries)) || table.Counts().Done[plan.New].Files != int64(len(entries)-1) {
		t.Fatalf("table %+v", table)
	}
	if got := must(collect(s.Index(ctx, table, pathOf(3999), nil))); !reflect.DeepEqual(got, entries[4000:]) {
		t.Errorf("%d entries follow the cursor, want %d", len(got), len(entries)-4000)
	}
	before := len(faults.Calls())
	got := must(collect(s.Report(ctx, 1, table, nil, []plan.Outcome{plan.Failed})))
	if reads := len(faults.Calls()) - before; !reflect.DeepEqual(got, entries[100:101]) || reads != 3 {
		t.Errorf("%d reads found the failures %+v", reads, got)
	}
	if _, err := s.Append(ctx, 1, table, table[0]); !errors.Is(err, storage.ErrInvalid) {
		t.Errorf("appending an earlier page: %v", err)
	}
}

func TestUnchangedPagesCostNoWrite(t *testing.T) {
	ctx := t.Context()
	s, faults := inMemory(t)
	index := tableOf(ctx, s, 1, many(20, 1)...)
	faults.Hook = storagetest.FailOps(storagetest.Refused(), storagetest.OpCreate)
	var table plan.Table
	for entries, err := range s.Index(ctx, index, "", nil) {
		table = must(s.Append(ctx, 2, table, must(s.Put(ctx, 2, must(entries, err)))))
	}
	if table[19].Name != index[19].Name || table.Counts().Done[plan.Unchanged].Files != 20 {
		t.Errorf("table %+v", table)
	}
	if _, err := s.Put(ctx, 3, many(1, 1)); err == nil {
		t.Error("a later run refers to a page that a sweep may have removed")
	}
}

func TestWriteWithUnknownOutcome(t *testing.T) {
	for _, fault := range []storagetest.Fault{storagetest.LostReply(), storagetest.LostRequest(), {Kind: storage.ErrExists}} {
		s, faults := inMemory(t)
		faults.Hook = storagetest.FailAt(1, fault)
		if got := must(s.Get(t.Context(), must(s.Put(t.Context(), 1, many(2, 1))))); len(got) != 2 {
			t.Errorf("read %+v", got)
		}
	}
}

func TestIndexSkipsOnlyLostPages(t *testing.T) {
	ctx := t.Context()
	folder := t.TempDir()
	s := Open(Folder(folder), Prefix("test", epoch))
	table := tableOf(ctx, s, 1, many(4, 1)...)
	file := func(i int) string { return filepath.Join(folder, s.prefix, table[i].Name) }
	if err := errors.Join(os.Remove(file(0)), os.WriteFile(file(2), must(os.ReadFile(file(1))), 0o600)); err != nil {
		t.Fatal(err)
	}
	lost := 0
	got := must(collect(s.Index(ctx, table, "", func(error) { lost++ })))
	if lost != 2 || len(got) != 2 || got[0].Path != pathOf(1) || got[1].Path != pathOf(3) {
		t.Errorf("%d pages are lost, and the index has %+v", lost, got)
	}
	if again := must(s.Put(ctx, 2, many(1, 1))); len(must(s.Get(ctx, again))) != 1 {
		t.Error("the lost page was not written again")
	}
	if err := s.Remove(ctx); err != nil || len(must(os.ReadDir(filepath.Join(folder, Root)))) != 0 {
		t.Errorf("pages or folders remain: %v", err)
	}

	s, faults := inMemory(t)
	table = tableOf(ctx, s, 1, many(4, 1)...)
	faults.Hook = storagetest.FailOps(storagetest.Refused(), storagetest.OpGet)
	if _, err := collect(s.Index(ctx, table, "", nil)); !errors.Is(err, storage.ErrUnavailable) {
		t.Errorf("reading from an unavailable store: %v", err)
	}
}

func TestSweep(t *testing.T) {
	ctx := t.Context()
	s, faults := inMemory(t)
	other := Open(s.objects, Prefix("test", epoch.Add(time.Second)))
	tableOf(ctx, other, 1, many(1, 1)...)
	index := tableOf(ctx, s, 1, many(fanOut+1, 1)...)
	tableOf(ctx, s, 10, synced("active", 10))
	want := keys(ctx, s)
	tableOf(ctx, s, 1, synced("plan", 1))
	tableOf(ctx, s, 2, synced("plan", 2))

	faults.Hook = storagetest.FailOps(storagetest.Refused(), storagetest.OpGet)
	if err := s.Sweep(ctx, 2, index); err == nil || len(keys(ctx, s)) != len(want)+2 {
		t.Fatalf("a sweep that cannot read the table has removed pages: %v", err)
	}
	faults.Hook = nil
	if err := s.Sweep(ctx, 2, index); err != nil || !slices.Equal(keys(ctx, s), want) {
		t.Errorf("after the sweep: %v, %v", keys(ctx, s), err)
	}
	if err := s.Remove(ctx); err != nil || len(keys(ctx, s)) != 1 || !strings.HasPrefix(keys(ctx, s)[0], other.prefix) {
		t.Errorf("after the removal: %v, %v", keys(ctx, s), err)
	}
}

func summary(entries []plan.Entry) string {
	var lines []string
	for _, e := range entries {
		line := e.Path + " " + e.Outcome.String()
		if e.Err != nil {
			line += " " + string(e.Err.Code)
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, ", ")
}

func TestReport(t *testing.T) {
	ctx := t.Context()
	s, _ := inMemory(t)
	table := tableOf(ctx, s, 2, synced("a", 1), synced("b", 2), plan.Entry{Path: "c"}, failed("d", 2, errcode.Status), failed("e", 2, errcode.Status),
		plan.Entry{Path: "f", Action: plan.Delete, Outcome: plan.Deleted, Run: 2})
	folderErrs := []plan.FolderError{{Folder: "g/", Err: errcode.Errorf(errcode.ListDenied, "cause")}}
	for want, only := range map[string][]plan.Outcome{
		"g/ failed list.denied, a unchanged, b new, d failed http.status, e failed http.status, f deleted": nil,
		"b new, f deleted": {plan.New, plan.Deleted},
	} {
		if got := summary(must(collect(s.Report(ctx, 2, table, folderErrs, only)))); got != want {
			t.Errorf("report of %v: %s", only, got)
		}
	}
	if got := must(s.Failures(ctx, 2, table, folderErrs)); len(got) != 2 || got[0].Path != "d" || got[0].Count != 2 || got[1].Path != "g/" {
		t.Errorf("failures %+v", got)
	}
}

// destination is a listing in which the content of the file "rotten" differs from the index.
type destination []plan.File

func (d destination) ListDestination(context.Context, string) iter.Seq[plan.File] {
	return slices.Values(d)
}

func (destination) Concurrency() int { return 2 }

func (destination) VerifyContent(_ context.Context, path string) (uint64, error) {
	if path == "rotten" {
		return 8, nil
	}
	return 7, nil
}

func TestVerify(t *testing.T) {
	ctx := t.Context()
	s, _ := inMemory(t)
	adopted := synced("adopted", 1)
	adopted.Synced.HasCRC64 = false
	index := tableOf(ctx, s, 1, adopted, synced("denied/a", 1), synced("excluded", 1), synced("gone", 1), synced("good", 1),
		synced("longer", 1), failed("never", 1, errcode.Status), synced("rotten", 1), synced("touched", 1))
	same := adopted.Synced.Destination
	d := destination{
		{Path: "adopted", Version: same},
		{Path: "denied/", Err: errcode.Errorf(errcode.ListDenied, "cause")},
		{Path: "foreign", Version: same},
		{Path: "good", Version: same},
		{Path: "longer", Version: content.Version{Size: 4, ModTime: epoch}},
		{Path: "rotten", Version: same},
		{Path: "touched", Version: content.Version{Size: 3, ModTime: epoch.Add(time.Hour)}},
	}
	const common = "denied/a failed list.denied, gone failed dest.missing, good unchanged, longer failed dest.changed, "
	rules := &plan.Rules{Filter: filter.Filter{Exclude: []string{"excluded"}}.Compile()}
	for content, want := range map[bool]string{
		false: "adopted unchanged, " + common + "rotten unchanged, touched failed dest.changed",
		true:  "adopted skipped, " + common + "rotten failed dest.changed, touched unchanged",
	} {
		if got := summary(must(collect(s.Verify(ctx, index, rules, d, content)))); got != want {
			t.Errorf("content %v: %s", content, got)
		}
	}
	index[1].Name = "1-lost"
	if _, err := collect(s.Verify(ctx, index, rules, d, false)); !IsLost(err) {
		t.Errorf("verifying with a lost page: %v", err)
	}
}

func TestPagesOfLongPathsCanBeStored(t *testing.T) {
	s, _ := inMemory(t)
	var source destination
	for i := range 1200 {
		source = append(source, plan.File{Path: pathOf(i) + strings.Repeat("/abc", 1000)})
	}
	in := plan.Input{Source: slices.Values(source), Destination: slices.Values(source[:0]), Index: s.Index(t.Context(), nil, "", nil)}
	for page, err := range plan.Pages(&plan.Rules{Run: 1}, in) {
		for i := range must(page, err).Entries {
			e := &page.Entries[i]
			e.Fail(&errcode.Error{Code: errcode.Status, Subject: e.Path, Message: e.Path})
		}
		if _, err := s.Put(t.Context(), 1, page.Entries); err != nil {
			t.Fatal(err)
		}
	}
}
