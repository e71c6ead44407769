package ftptest

import (
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// change executes command if it is one that modifies files, and reports whether it was.
func (v *visit) change(command, argument string) bool {
	name := v.path(argument)
	switch command {
	case "STOR":
		flags := os.O_TRUNC
		if v.offset > 0 {
			flags = 0
		}
		v.receive(name, flags)
	case "APPE":
		v.receive(name, os.O_APPEND)
	case "MKD":
		v.reply(os.Mkdir(name, 0o700), "257 made")
	case "RMD":
		v.reply(syscall.Rmdir(name), "250 removed")
	case "DELE":
		v.reply(removeFile(name), "250 removed")
	case "RNFR":
		_, err := os.Lstat(name)
		v.renamed = name
		v.reply(err, "350 name the target")
	case "RNTO":
		v.reply(os.Rename(v.renamed, name), "250 renamed")
	case "MFMT":
		stamp, file, _ := strings.Cut(argument, " ")
		modified, err := time.Parse("20060102150405", stamp)
		if err == nil {
			err = os.Chtimes(v.path(file), modified, modified)
		}
		v.reply(err, "213 set")
	default:
		return false
	}
	return true
}

// permissions executes command if it is one that reads or sets a file's mode, and reports whether it was.
func (v *visit) permissions(command, argument string) bool {
	switch command {
	case "STAT":
		if info, err := os.Stat(v.path(argument)); err != nil {
			v.say("550 no file")
		} else {
			v.say("213-status\r\n%s 1 ftp ftp %d Jan  2  2006 %s\r\n213 end", info.Mode(), info.Size(), argument)
		}
	case "SITE":
		digits, file, _ := strings.Cut(strings.TrimPrefix(argument, "CHMOD "), " ")
		mode, err := strconv.ParseUint(digits, 8, 32)
		if err == nil {
			err = os.Chmod(v.path(file), os.FileMode(mode))
		}
		v.reply(err, "200 changed")
	default:
		return false
	}
	return true
}

func removeFile(name string) error {
	if info, err := os.Lstat(name); err == nil && info.IsDir() {
		return os.ErrInvalid
	}
	return os.Remove(name)
}

func (v *visit) reply(err error, success string) {
	if err != nil {
		success = "550 failed"
	}
	v.say("%s", success)
}

func (v *visit) receive(name string, flags int) {
	offset := v.offset
	v.offset = 0
	_, missing := os.Stat(name)
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|flags, 0o600)
	if err == nil && missing != nil && v.server.Modes {
		err = file.Chmod(0o644)
	}
	if err != nil {
		v.say("553 cannot create the file")
		return
	}
	defer file.Close()
	v.say("150 send it")
	c, err := v.data.Accept()
	if err == nil {
		if _, err = file.Seek(offset, io.SeekStart); err == nil {
			_, err = io.Copy(counted{file, &v.server.Stored}, c)
		}
		_ = c.Close()
	}
	if err != nil {
		v.say("426 broken off")
		return
	}
	v.say("226 stored")
}
