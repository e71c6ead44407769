package current

import (
	"fmt"
	"testing"
	"time"

	"godwit/transfer/content"
)

var fetchTime = time.Date(2026, 3, 1, 2, 30, 0, 0, time.UTC)

// date returns the Last-Modified of content that had the given age when it was fetched.
func date(age time.Duration) string {
	return fetchTime.Add(-age).Format("Mon, 02 Jan 2006 15:04:05 GMT")
}

// facts are the arguments of Compare.
type facts struct {
	source      *Source
	destination Destination
	remembered  *Remembered
	policy      Policy
}

// unchangedFacts describes a file with only a date, a day after its download.
func unchangedFacts() *facts {
	v := Source{
		Validator: content.Validator{LastModified: date(time.Hour), Date: fetchTime, Resource: content.NotRedirected},
		Requested: "https://example.com/a", URL: "https://example.com/a", Size: 10,
	}
	f := &facts{
		source:      new(v),
		destination: Destination{Size: 10, Modified: fetchTime, Changed: fetchTime, ETag: "stored", Token: "token"},
		remembered: &Remembered{
			Source: v, Stored: "stored", Token: "token", Finished: fetchTime, Checksums: []content.Checksum{content.CRC64Checksum(1)},
		},
	}
	f.source.Validator.Date = fetchTime.Add(24 * time.Hour)
	return f
}

// labels gives both versions the same entity tag and date.
func (f *facts) labels(etag, modified string) {
	f.source.Validator.ETag = etag
	f.source.Validator.LastModified = modified
	f.remembered.Validator.ETag = etag
	f.remembered.Validator.LastModified = modified
}

var firstOfFAT = time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)

// undated gives the source a URL, a placeholder date and a change time.
func (f *facts) undated(url string, changed time.Time) {
	f.labels(`"x"`, date(fetchTime.Sub(firstOfFAT)))
	f.source.Requested = url
	f.remembered.Requested = url
	f.source.Changed = changed
}

// found makes the result one that was found after a crash, which has neither a version nor a CRC.
func (f *facts) found() {
	f.remembered.Validator = content.Validator{}
	f.remembered.Checksums = nil
	f.policy.Strictness = ByContent
}

func (f *facts) forget() {
	f.remembered = nil
	f.policy.Adopt = true
}

// makeUnstable makes the version of the source unstable, for a copy that cannot be made again.
func (f *facts) makeUnstable() {
	f.labels("", date(time.Second))
	f.policy.Strictness = ByContent
}

// upload turns the download into an upload to a server that keeps modification times.
func (f *facts) upload() {
	modified := fetchTime.Add(-time.Hour)
	f.remembered.Upload = &Upload{Created: fetchTime.Add(-time.Minute), Modified: modified}
	f.destination = Destination{Size: 10, Modified: modified}
	f.remembered.Stored = ""
	f.remembered.Token = ""
}

// unreadable describes an uploaded file that cannot be read, and had an age at the end of the upload.
func (f *facts) unreadable(strictness Strictness, age time.Duration) {
	f.upload()
	f.destination.Unreadable = true
	f.destination.Modified = fetchTime.Add(-age)
	f.policy.Strictness = strictness
}

func TestCompare(t *testing.T) {
	md5 := func(digits string) []content.Checksum { return []content.Checksum{{Algorithm: "md5", Digits: digits}} }
	crc := func(sum uint64) []content.Checksum { return []content.Checksum{content.CRC64Checksum(sum)} }
	nginxTag := func(age time.Duration) string { return fmt.Sprintf(`"%x-a"`, fetchTime.Add(-age).Unix()) }
	for _, c := range []struct {
		name   string
		change func(*facts)
		want   Status
	}{
		{"same date and size", func(*facts) {}, Unchanged},
		{"source not asked", func(f *facts) { f.source = nil }, NeedsSource},
		{"later date", func(f *facts) { f.source.Validator.LastModified = date(0) }, Different},
		{"earlier date", func(f *facts) { f.source.Validator.LastModified = date(2 * time.Hour) }, Different},
		{"other size", func(f *facts) { f.source.Size = 9 }, Different},
		{"size not reported", func(f *facts) { f.source.Size = content.UnknownSize }, Unchanged},
		{"date no longer reported", func(f *facts) { f.source.Validator.LastModified = "" }, Unproven},
		{"no version at all", func(f *facts) { f.labels("", ""); f.source = nil }, Unproven},
		{"fresh date", func(f *facts) { f.labels("", date(time.Second)) }, Unproven},
		{"date in the future", func(f *facts) { f.labels("", date(-time.Hour)) }, Unproven},
		{"fresh date, strong tag", func(f *facts) { f.labels(`"x"`, date(0)) }, Unproven},
		{"fresh date, tag of a store", func(f *facts) {
			f.labels(`"x"`, date(0))
			f.source.Requested = "s3://b/a"
			f.remembered.Requested = "s3://b/a"
		}, Unchanged},
		{"date of each response, strong tag", func(f *facts) {
			f.labels(`"x"`, date(0))
			f.source.Validator.LastModified = date(-24 * time.Hour)
		}, Unchanged},
		{"date of a clock that is ahead, tag", func(f *facts) { f.labels(`"x"`, date(-time.Hour)) }, Unproven},
		{"date in a later year, tag", func(f *facts) { f.labels(`"x"`, date(-10000*time.Hour)) }, Unchanged},
		{"fresh date, weak tag", func(f *facts) { f.labels(`W/"x"`, date(0)) }, Unproven},
		{"fresh date, tag made of it", func(f *facts) { f.labels(nginxTag(0), date(0)) }, Unproven},
		{"tag made of a past date", func(f *facts) { f.labels(nginxTag(5*time.Second), date(5*time.Second)) }, Unchanged},
		{"fresh date, tag no longer reported", func(f *facts) { f.labels(`"x"`, date(5*time.Second)); f.source.Validator.ETag = "" }, Unproven},
		{"overwrite from FTP", func(f *facts) {
			f.source.Requested = "ftp://example.com/a"
			f.remembered.Requested = "ftp://example.com/a"
			f.policy.Overwrite = true
		}, Unproven},
		{"card without dates", func(f *facts) { f.undated("file:///card/a", firstOfFAT) }, NeedsSourceChecksum},
		{"same card without dates", func(f *facts) { f.undated("file:///card/a", firstOfFAT); f.source.Checksums = crc(1) }, Unchanged},
		{"next card without dates", func(f *facts) { f.undated("file:///card/a", firstOfFAT); f.source.Checksums = crc(2) }, Different},
		{"upload from a card without dates", func(f *facts) { f.undated("file:///card/a", time.Time{}) }, NeedsSourceChecksum},
		{"unpacked file without a date", func(f *facts) { f.undated("file:///disk/a", fetchTime.Add(-time.Hour)) }, Unchanged},
		{"object without a date", func(f *facts) { f.undated("s3://bucket/a", firstOfFAT) }, Unchanged},
		{"weak tag alone", func(f *facts) { f.labels(`W/"x"`, "") }, Unchanged},
		{"other tag", func(f *facts) { f.labels(`"x"`, date(time.Hour)); f.source.Validator.ETag = `"y"` }, Different},
		{"same tag, other size", func(f *facts) { f.labels(`"x"`, ""); f.source.Size = 11 }, Different},
		{"other resource", func(f *facts) { f.source.Validator.Resource = "https://example.com/a?1f" }, Different},
		{"resource not recorded", func(f *facts) { f.remembered.Validator.Resource = "" }, Unchanged},
		{"other final URL", func(f *facts) {
			f.remembered.Validator.Resource = ""
			f.source.URL = "https://example.com/b"
		}, Different},
		{"other request", func(f *facts) { f.source.Requested += "?2e" }, Different},

		{"cut", func(f *facts) {
			f.destination.Size = 5
			f.source = nil
		}, Different},
		{"touched", func(f *facts) { f.destination.ETag = "other" }, NeedsChecksums},
		{"touched, same bytes", func(f *facts) {
			f.destination.ETag = "other"
			f.destination.Checksums = crc(1)
		}, Unchanged},
		{"edited", func(f *facts) {
			f.destination.ETag = "other"
			f.destination.Checksums = crc(2)
		}, Different},
		{"touched, no CRC recorded", func(f *facts) {
			f.destination.ETag = "other"
			f.remembered.Checksums = nil
		}, Unproven},
		{"earlier record", func(f *facts) { f.remembered.Stored = "" }, Unchanged},
		{"earlier record, touched", func(f *facts) {
			f.remembered.Stored = ""
			f.destination.Changed = fetchTime.Add(1)
		}, NeedsChecksums},
		{"earlier record, replaced", func(f *facts) {
			f.remembered.Stored = ""
			f.destination.Token = ""
		}, NeedsChecksums},
		{"hidden", func(f *facts) { f.destination = Destination{Hidden: true} }, Unproven},
		{"hidden and trusted", func(f *facts) {
			f.destination = Destination{Hidden: true}
			f.policy.TrustHidden = true
		}, Unchanged},

		{"new checksum", func(f *facts) { f.policy.Checksums = md5("1") }, NeedsChecksums},
		{"verified checksum", func(f *facts) {
			f.policy.Checksums = md5("1")
			f.remembered.Checksums = md5("1")
		}, Unchanged},
		{"other checksum", func(f *facts) {
			f.policy.Checksums = md5("1")
			f.remembered.Checksums = md5("2")
		}, Different},

		{"missing copy", func(f *facts) { f.destination = Destination{Missing: true} }, Different},
		{"missing source", func(f *facts) { f.source = &Source{Missing: true} }, Different},
		{"missing source, lenient", func(f *facts) { f.source = &Source{Missing: true}; f.policy.Strictness = Lenient }, Unchanged},
		{"fresh date, by content", (*facts).makeUnstable, NeedsSourceChecksum},
		{"fresh date, same content", func(f *facts) { f.makeUnstable(); f.source.Checksums = crc(1) }, Unchanged},
		{"fresh date, other content", func(f *facts) { f.makeUnstable(); f.source.Checksums = crc(2) }, Different},
		{"later date, by content", func(f *facts) { f.makeUnstable(); f.source.Validator.LastModified = date(-time.Hour) }, Different},
		{"other URL, by content", func(f *facts) { f.makeUnstable(); f.source.Requested += "b" }, Different},
		{"no date, by content", func(f *facts) { f.makeUnstable(); f.labels("", "") }, NeedsSourceChecksum},
		{"no date on SFTP, by content", func(f *facts) {
			f.makeUnstable()
			f.labels("", "")
			f.source.Requested = "sftp://example.com/a"
			f.remembered.Requested = "sftp://example.com/a"
		}, Unproven},
		{"found result", (*facts).found, NeedsSourceChecksum},
		{"found result, by version", func(f *facts) { f.found(); f.policy.Strictness = ByVersion }, Unproven},
		{"found result, other size", func(f *facts) { f.found(); f.source.Size = 11 }, Different},
		{"found result, other URL", func(f *facts) { f.found(); f.source.Requested += "b" }, Different},
		{"found result, source read", func(f *facts) { f.found(); f.source.Checksums = crc(1) }, NeedsChecksums},
		{"found result, same content", func(f *facts) {
			f.found()
			f.source.Checksums = crc(1)
			f.destination.Checksums = crc(1)
		}, Unchanged},
		{"found result, other content", func(f *facts) {
			f.found()
			f.source.Checksums = crc(2)
			f.destination.Checksums = crc(1)
		}, Different},
		{"found result with a CRC", func(f *facts) {
			f.found()
			f.remembered.Checksums = crc(1)
			f.source.Checksums = crc(1)
		}, Unchanged},
		{"found result, touched", func(f *facts) { f.found(); f.destination.ETag = "other" }, Unproven},
		{"found result from SFTP", func(f *facts) {
			f.found()
			f.remembered.Checksums = crc(1)
			f.source.Requested = "sftp://example.com/a"
			f.remembered.Requested = "sftp://example.com/a"
		}, Unproven},
		{"fresh date on SFTP, no CRC", func(f *facts) {
			f.makeUnstable()
			f.labels("", date(0))
			f.remembered.Checksums = nil
			f.source.Requested = "sftp://example.com/a"
			f.remembered.Requested = "sftp://example.com/a"
		}, Unproven},
		{"found result, hidden", func(f *facts) {
			f.found()
			f.destination = Destination{Hidden: true}
			f.policy.Strictness = Lenient
		}, Unproven},

		{"upload with the same size and time", (*facts).upload, NeedsChecksums},
		{"upload with the same content", func(f *facts) { f.upload(); f.destination.Checksums = crc(1) }, Unchanged},
		{"upload with other content", func(f *facts) { f.upload(); f.destination.Checksums = crc(2) }, Different},
		{"upload with another size", func(f *facts) { f.upload(); f.destination.Size = 11 }, Different},
		{"hidden upload", func(f *facts) { f.upload(); f.destination = Destination{Hidden: true}; f.policy.Strictness = ByContent }, Unproven},
		{"hidden upload, lenient", func(f *facts) {
			f.upload()
			f.destination = Destination{Hidden: true}
			f.policy.Strictness = Lenient
		}, Unchanged},
		{"unreadable upload", func(f *facts) { f.unreadable(ByVersion, time.Hour) }, Unproven},
		{"unreadable upload with the time of its source", func(f *facts) { f.unreadable(ByContent, time.Hour) }, Unchanged},
		{"unreadable upload with its own time", func(f *facts) { f.unreadable(ByContent, time.Second) }, Unchanged},
		{"unreadable upload with a later time", func(f *facts) { f.unreadable(Lenient, -time.Minute) }, Different},
		{"skipped upload", func(f *facts) { f.upload(); f.remembered.Upload.Skipped = true; f.destination.Size = 11 }, Unchanged},
		{"skipped upload of another version", func(f *facts) { f.upload(); f.remembered.Upload.Skipped = true; f.source.Size = 11 }, Different},

		{"no record", func(f *facts) { f.remembered = nil }, Unproven},
		{"adopted before", func(f *facts) { f.remembered.Adopted = true }, Unproven},
		{"adopt", (*facts).forget, Unchanged},
		{"adopt other size", func(f *facts) { f.forget(); f.source.Size = 11 }, Different},
		{"adopt without size", func(f *facts) { f.forget(); f.source.Size = content.UnknownSize }, Unproven},
		{"adopt without date", func(f *facts) { f.labels(`"x"`, ""); f.forget() }, Unproven},
		{"adopt older file", func(f *facts) { f.labels("", date(-time.Second)); f.forget() }, Different},
		{"adopt after rollback in a store", func(f *facts) { f.forget(); f.source.Changed = fetchTime.Add(time.Second) }, Different},
		{"adopt wrong checksum", func(f *facts) {
			f.forget()
			f.policy.Checksums = md5("1")
			f.destination.Checksums = md5("2")
		}, Different},
	} {
		f := unchangedFacts()
		c.change(f)
		if got := Compare(f.source, f.destination, f.remembered, f.policy); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

// String returns the name of the status, for the messages of tests.
func (v Status) String() string {
	return [...]string{"unproven", "different", "unchanged", "needs source", "needs checksums", "needs source checksum"}[v]
}

func TestCompareTouchedResultWithoutCRC(t *testing.T) {
	declared := []content.Checksum{{Algorithm: "md5", Digits: "1"}}
	for name, tt := range map[string]struct {
		there    Destination
		declared []content.Checksum
		want     Status
	}{
		"not read yet":          {Destination{}, declared, NeedsChecksums},
		"declared checksum":     {Destination{Token: "other", Checksums: declared}, declared, Unchanged},
		"other checksum":        {Destination{Checksums: []content.Checksum{{Algorithm: "md5", Digits: "2"}}}, declared, Different},
		"no token":              {Destination{}, nil, Unchanged},
		"other token":           {Destination{Token: "other"}, nil, Different},
		"unreadable, same time": {Destination{Unreadable: true, Modified: fetchTime}, declared, Unchanged},
		"unreadable, written":   {Destination{Unreadable: true, Modified: fetchTime.Add(time.Hour)}, declared, Different},
		"unreadable, older":     {Destination{Unreadable: true, Modified: fetchTime.Add(-24 * time.Hour)}, declared, Different},
		"unreadable, dated":     {Destination{Unreadable: true, Modified: unchangedFacts().source.Validator.Modified()}, declared, Unchanged},
		"unreadable, no time":   {Destination{Unreadable: true}, nil, Unchanged},
	} {
		remembered := unchangedFacts().remembered
		remembered.Created = fetchTime.Add(-time.Minute)
		remembered.Checksums = tt.declared
		tt.there.Size = remembered.Size
		if got := Compare(&Source{Missing: true}, tt.there, remembered, Policy{Strictness: Lenient, Checksums: tt.declared}); got != tt.want {
			t.Errorf("%s: got status %d, want %d", name, got, tt.want)
		}
	}
}
