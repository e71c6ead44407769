package place

import "strings"

// minLoneSignature is the minimum length at which a sig parameter is treated as a SAS signature even without other SAS
// parameters. A signature has 44 characters before escaping.
const minLoneSignature = 40

// CutSignature removes the query of a SAS or presigned URL from text and reports whether it found one. Other question
// marks are kept.
func CutSignature(text string) (before string, found bool) {
	for i := len(text); i > 0; {
		end := i
		if i = strings.LastIndexByte(text[:end], '?'); i >= 0 && isSigned(text[i+1:end]) {
			before = text[:i]
			found = true
		}
	}
	if !found {
		return text, false
	}
	return before, true
}

// isSigned reports whether a query has a signature for Azure, S3 or Google Cloud Storage.
func isSigned(query string) bool {
	values := map[string]string{}
	for pair := range strings.SplitSeq(strings.ToLower(query), "&") {
		name, value, _ := strings.Cut(pair, "=")
		values[strings.TrimPrefix(name, "amp;")] += value // as in a URL that was copied from HTML or XML
	}
	switch {
	case values["sig"] != "":
		return len(values["sig"]) >= minLoneSignature || values["sv"]+values["se"]+values["sp"]+values["si"] != ""
	case values["signature"] != "":
		return values["awsaccesskeyid"]+values["googleaccessid"] != ""
	}
	return values["x-amz-signature"]+values["x-goog-signature"] != ""
}
