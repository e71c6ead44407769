package statestore

import (
	"bytes"
	"testing"

	"godwit/actors/record"
	"godwit/node/secret"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/storagetest"
)

// sealerOf returns a sealer with one key for each letter.
func sealerOf(letters string) *secret.Sealer {
	var keys [][]byte
	for _, letter := range []byte(letters) {
		keys = append(keys, bytes.Repeat([]byte{letter}, secret.KeySize))
	}
	sealer, _ := secret.NewSealer(keys...)
	return sealer
}

// TestInterruptedRekey fails each call of the store in turn, alone or with all later calls. Both keys
// together still open everything, and a complete rekey leaves nothing that needs the old key.
func TestInterruptedRekey(t *testing.T) {
	for _, fault := range []storagetest.Fault{storagetest.Refused(), storagetest.LostRequest(), storagetest.LostReply()} {
		for _, lasting := range []bool{false, true} {
			for k := 1; ; k++ {
				faults := storagetest.NewFaults(t, func(c storagetest.Call) storagetest.Fault {
					if c.Index == k || (lasting && c.Index > k) {
						return fault
					}
					return storagetest.Fault{}
				})
				rekeyDespite(t, faults)
				if t.Failed() {
					t.Fatalf("with %+v at call %d, lasting: %v", fault, k, lasting)
				}
				if len(faults.Calls()) < k {
					break
				}
			}
		}
	}
}

func rekeyDespite(t *testing.T, faults *storagetest.Faults) {
	w := newTestStore(t)
	for _, id := range []string{"a", "b"} {
		sealed, _ := sealerOf("o").Seal(record.TransferKey(id), []byte(id))
		w.put(kindTransfer, id, &recordpb.Transfer{Id: id, Sealed: sealed})
	}
	wantOpened := func(keys string) {
		if r := check(t, CheckConfig{Records: w.records, Sealer: sealerOf(keys)}); len(r.Findings) > 0 || r.Records["transfers"] != 2 {
			t.Errorf("with the keys %q: %+v", keys, r)
		}
	}
	report, err := RekeyRecords(t.Context(), faults.Records(w.records), RekeyConfig{Sealer: sealerOf("no")})
	if err != nil {
		wantOpened("no")
		report, err = RekeyRecords(t.Context(), w.records, RekeyConfig{Sealer: sealerOf("no")})
	}
	if err != nil || !report.Complete() {
		t.Errorf("RekeyRecords = %+v, %v; want a complete report, nil", report, err)
	}
	wantOpened("n")
	next := sealerOf("n")
	if err := LoadKeyHistory(t.Context(), w.records, next); err != nil || len(next.History()) != 2 {
		t.Errorf("the history has %d keys; %v", len(next.History()), err)
	}
}
