package translate

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	pb "godwit/protos/godwit/v1"
	"godwit/syncs/plan"
)

// An update must give the settings that a new sync with the same values has, including all secrets.
func TestUpdateEqualsCreation(t *testing.T) {
	const rest = `"name":"s","filter":{"files":["a"]},"webhook":{"url":"https://hook.test/?k=1","secret":"whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3"},
		"template":{"source":{"url":"sftp://a.test/a%20b/","headers":[{"name":"Authorization","value":"Basic YTpi"}]},
		"destination":{"url":"webdavs://b.test/b/","headers":[{"name":"X-Key","value":"1"}],"network":{"insecureTls":true}}}`
	parse := func(fields string) *pb.Sync {
		m := &pb.Sync{}
		if err := protojson.Unmarshal([]byte("{"+strings.Trim(fields, ",")+"}"), m); err != nil {
			t.Fatal(err)
		}
		return m
	}
	created := func(fields string) *plan.Spec {
		spec, e := Names{}.readSync(parse(fields + "," + rest))
		if e == nil {
			spec, e = plan.Normalize(spec)
		}
		if e != nil {
			t.Fatalf("readSync and Normalize with %s: %v", fields, e)
		}
		return &spec
	}
	const moves = `"removeSource":true`
	const timed = `"backupSuffix":".{time}"`
	for _, c := range []struct{ old, field, values, want, refusal string }{
		{old: `"every":"60s"`, field: "cron", values: `"cron":"0 3 * * *","update":true`, want: `"cron":"0 3 * * *"`},
		{old: `"delete":"ALL","maxDelete":"5"`, field: "delete"},
		{field: "exec"},
		{field: "remove_source", values: moves, want: moves},
		{field: "outbox", values: `"outbox":true`, want: `"outbox":true`},
		{old: `"delete":"OWN"`, field: "outbox", values: `"outbox":true`, refusal: "omit --delete"},
		{old: moves, field: "backup_suffix", values: timed, want: moves + "," + timed},
		{old: moves + "," + timed, field: "backup_suffix", want: moves},
		{old: moves + `,"ifExists":"OVERWRITE"`, field: "keep_runs", want: moves + `,"ifExists":"OVERWRITE"`},
		{old: `"archiveDir":"sftp://a.test/done/"`, field: "remove_source", want: `"ifExists":"FAIL"`},
		{old: `"archiveDir":"sftp://a.test/done/"`, field: "archive_dir", refusal: "would be deleted"},
		{field: "template.source.network", refusal: "cannot be updated individually"},
		{field: "keep_runs", values: `"keepRuns":1001`, refusal: "between 1 and 1000"},
	} {
		old := created(c.old)
		got, e := Names{}.UpdateSyncSpec(old, WithFoldersOf(old, parse(c.values)), []string{c.field})
		if c.refusal != "" && e != nil && strings.Contains(e.Message, c.refusal) {
			continue
		}
		if c.refusal != "" || e != nil || !got.Equal(created(c.want)) {
			t.Errorf("%+v gives %+v, %v", c, got, e)
		}
	}
}
