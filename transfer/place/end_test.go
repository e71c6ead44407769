package place_test

import (
	"testing"

	"godwit/transfer/place"
)

// vault is an object store that is not S3.
var vault = place.Scheme{Name: "vault", Kind: place.Bucket, Writes: place.InParts}

func init() { place.Register(vault) }

func TestAccountStaysWithItsServer(t *testing.T) {
	account := place.Account{Remote: "r"}
	for _, c := range []struct {
		from, to     string
		keeps, share bool
	}{
		{"https://host/a", "https://host/b", true, false},
		{"https://host/a", "http://host/a", false, false},
		{"https://host/a", "https://other/a", false, false},
		{"file:///a", "file:///b", true, false},
		{"s3://one/a", "s3://two/b", true, true},
		{"vault://one/a", "vault://two/b", true, true},
		{"s3://one/a", "vault://one/a", false, false},
	} {
		from := place.End{Place: place.Of(c.from), Account: account}
		moved := from.MovedTo(place.Of(c.to))
		if moved.URL() != c.to || (moved.Account == account) != c.keeps {
			t.Errorf("%s moved to %s is %s with %+v", c.from, c.to, moved.URL(), moved.Account)
		}
		if got := from.SharesStore(place.End{Place: moved.Place, Account: account}); got != c.share {
			t.Errorf("%s and %s share a store: %t", c.from, c.to, got)
		}
		if from.SharesStore(place.EndAt(c.to)) {
			t.Errorf("%s and %s share a store although their accounts differ", c.from, c.to)
		}
	}
}

func TestRulesOfS3ApplyOnlyToS3(t *testing.T) {
	if _, e := place.Parse("vault://My_Bucket/a", "url"); e != nil {
		t.Errorf("another store has the bucket names of S3: %v", e)
	}
	if _, e := place.Parse("vault://../a", "url"); e == nil {
		t.Error("a bucket is named ..")
	}
	if _, e := (place.Account{S3: place.S3{Region: "r"}}).Normalize("vault://bucket/a", "source"); e == nil {
		t.Error("another store takes S3 settings")
	}
	if name, ok := place.S3Name("vault://bucket/a"); ok {
		t.Errorf("an object of another store is %s in S3", name)
	}
}
