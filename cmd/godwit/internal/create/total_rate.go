package create

import (
	"crypto/sha256"
	"fmt"
	"os"

	"github.com/spf13/pflag"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/link"
)

// totalRate is the value of --total-rate.
type totalRate struct {
	text string
	// key is set by the first call of apply.
	key string
}

func (r *totalRate) String() string { return r.text }

func (r *totalRate) Type() string { return "rate" }

func (r *totalRate) Set(text string) error {
	r.text = text
	_, err := link.ParseTimetable(text)
	return err
}

// apply makes a transfer share the rate limit with the other transfers of its command, by giving
// them all the same key. The key stays the same when the command is repeated, even with a longer
// list, so that old and new transfers share one limit. The key is too short to be used to confirm a
// guess at a password in a URL.
func (r *totalRate) apply(t *pb.Transfer, flags *pflag.FlagSet) {
	if r.text == "" {
		return
	}
	if r.key == "" {
		// Include the hostname and working directory so that identical commands run elsewhere do not share the limit.
		host, _ := os.Hostname()
		folder, _ := os.Getwd()
		identity := append([]string{host, folder}, flags.Args()...)
		if list := flags.Lookup("input-file"); list != nil {
			identity = append(identity, list.Value.String())
		}
		sum := sha256.Sum256(fmt.Appendf(nil, "%q", identity))
		r.key = fmt.Sprintf("%x", sum[:3])
	}
	t.TotalRate = r.text
	t.TotalRateKey = r.key
}
