//go:build !unix

package attach

func grantingGroup(string, int) int { return -1 }
