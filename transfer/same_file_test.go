package transfer

import (
	"testing"

	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestCompareRequestsByURL(t *testing.T) {
	for want, pairs := range map[place.Match][][2]string{
		place.SameFile: {
			{"http://h/get?part=1", "http://h/get?part=1"},
			{"http://h/f?AWSAccessKeyId=a&Expires=1&Signature=a", "http://h/f?AWSAccessKeyId=b&Expires=2&Signature=b"},
			{"http://h/f?X-Amz-Date=1&X-Amz-Signature=a&versionId=1", "http://h/f?X-Amz-Date=2&X-Amz-Signature=b&versionId=1"},
			{"http://h/f?X-Goog-Date=1&X-Goog-Signature=a", "http://h/f?X-Goog-Date=2&X-Goog-Signature=b"},
			{"http://h/f?sv=1&st=1&se=1&sp=r&sig=a", "http://h/f?sv=2&st=2&se=2&sp=r&sig=b"},
			{"http://h/f?Policy=a&Signature=a&Key-Pair-Id=a", "http://h/f?Policy=b&Signature=b&Key-Pair-Id=b"},
			{"http://h/f?hdnts=exp=1~hmac=a", "http://h/f?hdnts=exp=2~hmac=b"},
			{"http://h/f?__token__=exp=1~hmac=a", "http://h/f?__token__=exp=2~hmac=b"},
			{"http://h/f?md5=a&expires=1", "http://h/f?md5=b&expires=2"},
			{"http://h/f?st=a&e=1", "http://h/f?st=b&e=2"},
			{"http://h/f?temp_url_sig=a&temp_url_expires=1", "http://h/f?temp_url_sig=b&temp_url_expires=2"},
			{"http://h/get?id=1&token=a&expires=1", "http://h/get?id=1&token=b&expires=2"},
			{"http://h/f.iso", "http://h/f.iso?token=b"},
		},
		place.SimilarFile: {
			{"http://h/v1/f", "http://mirror/v1/f"},
			{"http://h/f", "https://mirror/pub/f"},
			{"http://h/linux/v1/f", "ftp://mirror/pub/v1/f"},
			{"http://h/3f9a1c7e5b2d4f60/f", "http://h/8d2e6b0a4c1f7e93/f"},
			{"http://h/download?token=a", "http://h/download?token=b"},
			{"http://h/get.php?md5=a", "http://h/get.php?md5=b"},
			{"http://h/get.aspx?id=1&tempauth=a", "http://h/get.aspx?id=1&tempauth=b"},
			{"http://h/f.zip?ex=1&is=1&hm=a&", "http://h/f.zip?ex=2&is=2&hm=b&"},
			{"http://h/f.mp4?_nc_ohc=a&oh=a&oe=1", "http://h/f.mp4?_nc_ohc=b&oh=b&oe=2"},
			{"http://h/f.zip?private_token=a", "http://h/f.zip?private_token=b"},
			{"http://h/f.csv?timestamp=1&token=a", "http://h/f.csv?timestamp=2&token=a"},
		},
		place.OtherFile: {
			{"http://h/get?part=1", "http://h/get?part=2"},
			{"http://h/f.zip", "http://h/f.zip?part=2"},
			{"http://h/f.zip?part=1&token=a", "http://h/f.zip?part=2&token=b"},
			{"http://h/f?versionId=1&X-Amz-Signature=a", "http://h/f?versionId=2&X-Amz-Signature=b"},
			{"http://h/f?snapshot=1&sig=a", "http://h/f?snapshot=2&sig=b"},
			{"http://h/export?timestamp=1", "http://h/export?timestamp=2"},
			{"http://h/get?key=a", "http://h/get?key=b"},
			{"http://h/get?ex=1", "http://h/get?ex=2"},
			{"http://h/get?uuid=1&token=a", "http://h/get?uuid=2&token=b"},
			{"http://h/get?author=a", "http://h/get?author=b"},
			{"http://h/get?part=1", "http://mirror/get?part=2"},
			{"http://h/f.001", "http://h/f.002"},
			{"http://h/2025/f", "http://h/2026/f"},
			{"http://h/amd64/latest/f", "http://h/latest/f"},
			{"http://h/2025/f", "http://mirror/2026/f"},
			{"s3://b/monday/f", "s3://b/tuesday/f"},
			{"s3://b/f?sig=a", "s3://b/f?sig=b"},
			{"file:///a/f", "file:///b/f"},
		},
	} {
		for _, urls := range pairs {
			a := &request.Spec{Source: place.EndAt(urls[0])}
			b := &request.Spec{Source: place.EndAt(urls[1])}
			got := CompareRequests(a, b)
			back := CompareRequests(b, a)
			if got != want || back != want {
				t.Errorf("CompareRequests(%s, %s) = %d, and %d in reverse; want %d", urls[0], urls[1], got, back, want)
			}
		}
	}
}

func TestChangedRequestKeepsOnlyItsOwnData(t *testing.T) {
	url := func(url string) func(*State) Event { return func(*State) Event { return Update{Source: &url} } }
	header := func(name, value string) func(*State) Event {
		return func(*State) Event { return Update{SetHeaders: []place.Header{{Name: name, Value: value}}} }
	}
	repeated := func(url string) func(*State) Event {
		return func(s *State) Event {
			spec := s.Spec
			spec.Source = place.EndAt(url)
			return Replace{Spec: spec}
		}
	}
	renew := func(url string) func(*State) Event {
		return func(s *State) Event { return Renew{Source: place.EndAt(url), Destination: s.Spec.Destination} }
	}
	const renewed, mirror, otherPart = "http://a/f.iso?sig=new", "http://b/f.iso", "http://a/f.iso?part=2"
	withChecksum := func(s *State) { s.Spec.SHA256 = "00" }
	toBucket := func(s *State) { s.Traits.ReadBack = false }
	toPipe := func(s *State) { s.Spec.WindowSize = 100 }
	for name, tc := range map[string]struct {
		prepare func(*State)
		change  func(*State) Event
		keeps   bool
		overlap int64
	}{
		"renewed":                      {nil, url(renewed), true, 5},
		"renewed, to a bucket":         {toBucket, url(renewed), true, 0},
		"renewed, to a pipe":           {toPipe, url(renewed), true, 5},
		"mirror":                       {nil, url(mirror), true, 5},
		"declared mirror, to a bucket": {func(s *State) { toBucket(s); s.Spec.Mirrors = []place.Place{place.Of(mirror)} }, url(mirror), true, 0},
		"other part with a checksum":   {withChecksum, url(otherPart), true, 0},
		"new token":                    {nil, header("Authorization", "Bearer new"), true, 5},
		"new user agent":               {nil, header("User-Agent", "curl"), true, 5},
		"renewed for the same ID":      {nil, renew(renewed), true, 5},
		"same command to a pipe":       {toPipe, repeated("http://a/f.iso?sig=old"), true, 0},
		"mirror, to a pipe that discarded its start": {func(s *State) { toPipe(s); s.Gen.Discarded = 4 }, url(mirror), true, 3},
		"header that may be a key":                   {nil, header("X-Vendor", "3f9a1c7e5b2d4f60"), true, 5},

		"other part":                             {nil, url(otherPart), false, 0},
		"other part with a checksum to a pipe":   {func(s *State) { withChecksum(s); toPipe(s) }, url(otherPart), false, 0},
		"new command to a pipe":                  {toPipe, repeated(renewed), false, 0},
		"new command to a pipe with the same ID": {toPipe, renew(renewed), false, 0},
		"mirror, to a bucket":                    {toBucket, url(mirror), false, 0},
		"other format":                           {nil, header("Accept", "text/csv"), false, 0},
		"other user": {
			func(s *State) { s.Spec.Source.Headers = []place.Header{place.LoginHeader("ann:1")} },
			header("Authorization", place.LoginHeader("bob:1").Value), false, 0,
		},
		"checksum of mixed data removed": {func(s *State) { withChecksum(s); s.Gen.Mixed = true }, func(s *State) Event {
			spec := s.Spec
			spec.SHA256 = ""
			return Replace{Spec: spec}
		}, false, 0},
	} {
		s := stoppedDownload()
		if tc.prepare != nil {
			tc.prepare(&s)
		}
		s, _, err := Apply(s, tc.change(&s), Context{})
		if kept := s.Gen.Ledger.Bytes() > 0; err != nil || kept != tc.keeps || s.Overlap() != tc.overlap {
			t.Errorf("%s: kept %v with overlap %d, %v; want %v and %d", name, kept, s.Overlap(), err, tc.keeps, tc.overlap)
		}
	}
}

// After a crash, the partial file has other parts than the record lists.
func TestMirrorNeedsAnOverlapInThePartsFound(t *testing.T) {
	for name, tc := range map[string]struct {
		found []int
		keeps bool
	}{
		"first parts":      {[]int{1, 2}, true},
		"only later parts": {[]int{2, 3}, false},
		"all parts":        {[]int{1, 2, 3}, false},
	} {
		s := stoppedDownload()
		s.Gen.Ledger = parts.Ledger{}
		_, _ = s.Apply(Update{Source: new("http://b/f.iso")}, Context{})
		var found PartsFound
		for _, n := range tc.found {
			offset, size := s.Gen.Plan.Part(n)
			found.Parts = append(found.Parts, parts.Part{Number: n, Offset: offset, Size: size, CRC64: 1})
		}
		s.Phase = PhaseRunning
		_, _ = s.Apply(found, Context{})
		if kept := s.Gen.Ledger.Bytes() > 0; kept != tc.keeps {
			t.Errorf("%s: kept %v, want %v", name, kept, tc.keeps)
		}
	}
}
