// Command bench benchmarks godwit against curl, wget2, aria2, rclone and rsync, or against an earlier
// version of godwit. Each tool runs as a separate process against servers on this machine.
//
//	go run ./bench                    every row of the speed scenario
//	go run ./bench -row disk,rtt      some rows
//	go run ./bench -scale 0.01        a smoke run
//	go run ./bench -against main      compare with another git revision
//	go run ./bench -scenario kill     kill -9 halfway, then the same command again
//	go run ./bench -scenario read     random reads from a running download
//	go run ./bench -scenario many     a million queued transfers on three nodes
//	go run ./bench -scenario week     2.3 million finished transfers on three nodes of 1 GiB
//	go run ./bench -scenario scale-out  clusters limited by network bandwidth
//
// Each run starts with an empty destination and empty state. CPU time and peak memory are reported
// by the kernel and include child processes. Runs are interleaved so that background noise affects
// all tools equally, and each result is verified against the source. The exit code is 1 if godwit
// fails or produces a wrong result in any row. The tables show medians; MB is 10^6 bytes.
package main
