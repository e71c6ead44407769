package remotes

import (
	"testing"

	"godwit/transfer/place"
)

func TestSecretFileOfABucket(t *testing.T) {
	s3 := place.SchemeOf("s3://bucket/")
	for _, text := range []string{
		"ID:se/c+ret\n  \n",
		"Access key ID,Secret access key\nID,se/c+ret\n",
		"\"Access key ID\";\"Secret access key\"\n\"ID\";\"se/c+ret\"\n",
		"User name,Password,Access key ID,Secret access key,Console login link\nbob,,ID,se/c+ret,https://h/\n",
		"sep=;\nAccess key ID;Secret access key\n;\nID;se/c+ret\n",
		"AWSAccessKeyId=ID\nAWSSecretKey=se/c+ret",
		"AWS_ACCESS_KEY_ID=ID\nAWS_SECRET_ACCESS_KEY=se/c+ret",
	} {
		_, secret, err := parseSecret(text, s3, "")
		if err != nil || secret.GetAccessKeyId() != "ID" || secret.GetSecretAccessKey() != "se/c+ret" {
			t.Errorf("parseSecret(%q) = %v, %v; want the key ID with the secret se/c+ret, nil", text, secret, err)
		}
	}
	for _, text := range []string{
		" \n",
		"User name,Password\nbob,sesame\n",
		"Access key ID,Secret access key\nID,one\nID2,two\n",
	} {
		if _, secret, err := parseSecret(text, s3, ""); err == nil {
			t.Errorf("parseSecret(%q) = %v, nil; want an error", text, secret)
		}
	}
}
