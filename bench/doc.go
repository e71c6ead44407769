// Command bench compares godwit with curl, wget2, aria2 and rclone as whole processes on this
// machine, with origins on loopback.
//
//	go run ./bench                    every row of the speed scenario
//	go run ./bench -row disk,rtt      some rows
//	go run ./bench -scale 0.01        a smoke run of a few seconds
//	go run ./bench -scenario kill     kill -9 halfway, then the same command again
//	go run ./bench -scenario read     random reads from a running download
//	go run ./bench -scenario many     a million queued transfers on three nodes
//
// Each run is a separate process with an empty destination and empty state. CPU time and peak
// memory are the kernel's figures for the process and its children. Runs are interleaved, so that a
// slow minute affects all tools alike, and each result is compared with the served content. The
// tables show medians; MB is 10^6 bytes.
package main
