//go:build !unix

package filemove

func (File) sharedInode() (id inode, shared bool) { return inode{}, false }

func onOneDevice(File, File) bool { return true }
