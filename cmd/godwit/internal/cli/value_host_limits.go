package cli

import (
	"errors"
	"strconv"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/hostlimit"
)

// HostConnections is the value of --host-connections. Zero means no limit.
type HostConnections int

// String implements pflag.Value.
func (c *HostConnections) String() string { return strconv.Itoa(int(*c)) }

// Type implements pflag.Value.
func (c *HostConnections) Type() string { return "N" }

// Set implements pflag.Value.
func (c *HostConnections) Set(text string) error {
	n, err := strconv.Atoi(text)
	if err != nil {
		return errors.New("must be an integer")
	}
	*c = HostConnections(n)
	return hostlimit.Limits{Connections: n}.Validate()
}

// RequestRate is the value of --request-rate, in requests per second. Zero means no limit.
type RequestRate float64

// String implements pflag.Value.
func (r *RequestRate) String() string { return strconv.FormatFloat(float64(*r), 'f', -1, 64) }

// Type implements pflag.Value.
func (r *RequestRate) Type() string { return "N" }

// Set implements pflag.Value.
func (r *RequestRate) Set(text string) error {
	rate, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return errors.New("must be a number of requests per second, such as 10 or 0.5")
	}
	*r = RequestRate(rate)
	return hostlimit.Limits{RequestRate: rate}.Validate()
}

// HostLimits holds the values of --host-connections and --request-rate.
type HostLimits struct {
	Connections HostConnections
	RequestRate RequestRate
}

// Message converts the limits to a protobuf message. It returns nil if no limit is set.
func (l HostLimits) Message() *pb.HostLimits {
	if l == (HostLimits{}) {
		return nil
	}
	return &pb.HostLimits{Connections: int32(l.Connections), RequestRate: float64(l.RequestRate)}
}

// HostLimitsText formats m for display. It returns "" if m is nil or sets no limit.
func HostLimitsText(m *pb.HostLimits) string {
	var requests string
	if rate := RequestRate(m.GetRequestRate()); rate > 0 {
		requests = rate.String() + " requests/s"
	}
	return JoinParts(CountedIfAny(m.GetConnections(), "connection", "connections"), requests)
}
