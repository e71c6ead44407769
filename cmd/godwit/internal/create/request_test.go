package create

import "testing"

func TestStorageClassIsAnObjectHeader(t *testing.T) {
	for _, k := range []kind{getCmd, putCmd, cpCmd, syncCmd, createCmd} {
		headers, err := parse(t, k, "--storage-class=glacier_ir").requests.objectHeaders()
		if err != nil || len(headers) != 1 || headers[0].GetName()+": "+headers[0].GetValue() != "x-amz-storage-class: GLACIER_IR" {
			t.Errorf("command %b: %v, %v", k, headers, err)
		}
	}
	for _, args := range [][]string{
		{"--storage-class="},
		{"--storage-class=GLACIER", "--s3-header=X-Amz-Storage-Class: STANDARD"},
	} {
		if _, err := parse(t, syncCmd, args...).requests.objectHeaders(); err == nil {
			t.Errorf("%q is accepted", args)
		}
	}
}
