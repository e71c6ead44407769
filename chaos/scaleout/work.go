// Package scaleout measures how well throughput scales with the number of nodes. Each node reaches the
// source over a network link whose bandwidth it does not know. The same workload runs in virtual time for
// tests and with real processes for benchmarks.
package scaleout

import (
	"math"
	"math/rand/v2"
	"slices"
)

const mib = 1 << 20

// Work is a set of files to copy.
type Work struct {
	// Sizes holds the size of each file in bytes.
	Sizes []int64
	// Sync copies the files with a single sync instead of individual downloads.
	Sync bool
}

func (w Work) bytes() (sum int64) {
	for _, size := range w.Sizes {
		sum += size
	}
	return sum
}

// Case is a workload and the cluster to run it on.
type Case struct {
	Name string
	// Rates holds the bandwidth of each node's link in bytes per second.
	Rates []int64
	Work  Work
}

// EqualNodes returns cases in which all nodes have the same bandwidth. With an even number of nodes, each ideally takes
// about 50 s.
func EqualNodes(nodes int) []Case {
	rates := repeat(nodes, mib/2)
	mixedSizes := mixed(375*nodes, 68<<10)
	mixedSizes[len(mixedSizes)-3] = 6 * mib // takes 12 s, so starting it in path order would be too late
	return []Case{
		{"equal downloads", rates, Work{Sizes: repeat(25*nodes, mib)}},
		{"sync of mixed files", rates, Work{Sizes: mixedSizes, Sync: true}},
		{"sync of large files", rates, Work{Sizes: repeat(3*nodes/2, 17*mib), Sync: true}},
		{"sync of few files", rates, Work{Sizes: repeat(2*nodes, 13*mib), Sync: true}},
	}
}

// Uneven returns cases in which one node has a tenth of the bandwidth, or one file has half of the bytes.
func Uneven() []Case {
	oneSlow := []int64{2 * mib, 2 * mib, 2 * mib / 10}
	small := repeat(10, 2*mib)
	return []Case{
		{"downloads with a slow node", oneSlow, Work{Sizes: repeat(6, 10*mib)}},
		{"sync with a slow node", oneSlow, Work{Sizes: mixed(1400, 68<<10), Sync: true}},
		{"downloads with a huge file", repeat(2, mib), Work{Sizes: slices.Concat(small, []int64{40 * mib}, small)}},
	}
}

func repeat(count int, n int64) []int64 { return slices.Repeat([]int64{n}, count) }

// mixed returns log-normally distributed sizes with roughly the given mean, from a few bytes to 100 times the mean.
func mixed(count int, mean float64) []int64 {
	const sigma = 1.6
	dice := rand.New(rand.NewPCG(1, 1))
	sizes := make([]int64, count)
	for i := range sizes {
		factor := math.Exp(sigma*dice.NormFloat64() - sigma*sigma/2)
		sizes[i] = 1 + int64(mean*min(factor, 100))
	}
	return sizes
}
