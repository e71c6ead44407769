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
	// key identifies the shared rate limit. It is computed by the first call to apply.
	key string
}

func (r *totalRate) String() string { return r.text }

func (r *totalRate) Type() string { return "rate" }

func (r *totalRate) Set(text string) error {
	r.text = text
	_, err := link.ParseTimetable(text)
	return err
}

// apply makes t share a rate limit with the command's other transfers by giving them all the same key. Repeating the
// command produces the same key, even if the input list has grown, so old and new transfers share the limit. The key is
// a hash of the arguments, truncated so that it cannot be used to brute-force a password in a URL.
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
