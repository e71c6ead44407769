//go:build integration || race

package systemtest

import "testing"

func TestLsOfBuckets(t *testing.T) {
	playSituations(t, []situation{
		{
			name:     "total",
			before:   "s3://one/x=1 s3://two/y=2",
			commands: "ls --total s3://",
			says:     "total: 2 buckets\n",
		},
		{
			name:     "wildcard",
			before:   "s3://one/x=1 s3://two/y=2",
			commands: "ls --total s3://t*",
			says:     "two/\ntotal: 1 bucket\n",
		},
	})
}

func TestTransferLsFindsUploadsToABucket(t *testing.T) {
	playSituations(t, []situation{
		{
			name:     "by kind",
			before:   "x=1",
			commands: "cp x y; put x s3://one/ --id up; transfer ls --kind upload --limit 1",
			says:     "\nup ",
			after:    "x=1 y=1 s3://one/x=1",
		},
		{
			name:     "by direction",
			before:   "x=1",
			commands: "transfer ls --direction upload",
			says:     "use --kind upload",
		},
	})
}
