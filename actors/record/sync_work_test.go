package record

import (
	"reflect"
	"testing"

	"godwit/syncs"
	"godwit/syncs/plan"
)

func TestSyncWorkIsRecordedInFull(t *testing.T) {
	ref := plan.PageRef{Name: "p", Last: "z", Pages: 1}
	work := syncs.Work{
		Open:         []syncs.OpenBatch{{ID: "a", Page: 1}, {ID: "b", Page: 2, Result: &ref}},
		EndedBatches: []string{"b"},
		Done:         plan.Table{ref},
		Source:       "hf://org/model@1/",
		Ending:       syncs.StatusCanceled,
	}
	fields := reflect.ValueOf(&work).Elem()
	for i := range fields.NumField() {
		if field := fields.Field(i); field.Kind() == reflect.Bool {
			field.SetBool(true)
		} else if field.IsZero() {
			t.Fatalf("the test does not set %s", fields.Type().Field(i).Name)
		}
		if got := DecodeSyncWork(EncodeSyncWork(&work)); !reflect.DeepEqual(got, work) {
			t.Fatalf("got %+v, want %+v", got, work)
		}
	}
}
