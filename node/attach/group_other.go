//go:build !unix

package attach

func groupOf(string) int { return -1 }
