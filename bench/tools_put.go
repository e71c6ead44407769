package main

// putTools returns the tools that upload one file in a single HTTP request.
func putTools() []tool {
	return []tool{
		{"godwit put", []string{"godwit"}, func(p programs, work workload) []string {
			return []string{p["godwit"], "put", "-q", "--no-progress", "--data-dir", work.state, "--protocol", "put", work.url(), work.to.plainURL + fileName}
		}},
		{"curl -T", []string{"curl"}, func(p programs, work workload) []string {
			return []string{p["curl"], "-q", "-sSf", "-H", "Expect:", "-T", work.url(), work.to.plainURL + fileName}
		}},
	}
}
