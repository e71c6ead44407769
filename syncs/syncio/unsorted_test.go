package syncio_test

import (
	"fmt"
	"iter"
	"net/http"
	"strings"
	"testing"

	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestSortFirstAppliesToBothEnds(t *testing.T) {
	p := newPair(t, "s3", "s3")
	p.spec.Template.Destination.Place = place.Of("s3://other/from/") // both ends get the same listing
	p.from.put("f", "")
	var page strings.Builder
	for i := range 2100 {
		fmt.Fprintf(&page, "<Contents><Key>from/log/%04d</Key></Contents>", i)
	}
	page.WriteString("<Contents><Key>from/z/1</Key></Contents><Contents><Key>from/z.csv</Key></Contents>")
	lastOf := func(files iter.Seq[plan.File]) (last plan.File) {
		for last = range files {
		}
		return last
	}
	for _, sortFirst := range []bool{false, true} {
		p.fake.SetFaults(nil)
		p.spec.SortFirst = sortFirst
		p.plan()
		p.fake.SetFaults(func(s3test.Call) s3test.Fault {
			return s3test.Fault{Status: http.StatusOK, Raw: "<ListBucketResult>" + page.String() + "</ListBucketResult>"}
		})
		for _, last := range []plan.File{lastOf(p.Lister().ListSource(t.Context(), "")), lastOf(p.Lister().ListDestination(t.Context(), ""))} {
			if unsorted := last.Err != nil && last.Err.Code == errcode.ListUnsorted; unsorted == sortFirst || (sortFirst && last.Path != "z/1") {
				t.Errorf("sorted first: %v; the listing ends with %+v", sortFirst, last)
			}
		}
	}
}
