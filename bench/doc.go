// Command bench compares godwit with curl, wget2, aria2, rclone and rsync, or with an earlier
// godwit, as whole processes on this machine, with servers on loopback.
//
//	go run ./bench                    every row of the speed scenario
//	go run ./bench -row disk,rtt      some rows
//	go run ./bench -scale 0.01        a smoke run
//	go run ./bench -against main      this godwit beside that of a git revision
//	go run ./bench -scenario kill     kill -9 halfway, then the same command again
//	go run ./bench -scenario read     random reads from a running download
//	go run ./bench -scenario many     a million queued transfers on three nodes
//	go run ./bench -scenario scale-out  clusters whose links are the limit
//
// Each run is a separate process with an empty destination and empty state. CPU time and peak
// memory are the kernel's figures for the process and its children. Runs are interleaved, so that a
// slow minute affects all tools alike, and each result is compared with the source. If godwit fails
// in a row or leaves a wrong result, the exit code is 1. The tables show medians; MB is 10^6 bytes.
package main
