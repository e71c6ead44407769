package locator

// InStore is [Scheme.IsStore].
func InStore(url string) bool { return SchemeOf(url).IsStore() }

// IsObject is [Scheme.HasBuckets].
func IsObject(url string) bool { return SchemeOf(url).HasBuckets() }

// OnFileServer is [Scheme.ServesFiles].
func OnFileServer(url string) bool { return SchemeOf(url).ServesFiles() }

// DefaultPort returns the default port of a scheme, 0 for an unknown one.
func DefaultPort(scheme string) int { return SchemeNamed(scheme).Port }
