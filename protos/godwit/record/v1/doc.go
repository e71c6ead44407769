// Package recordv1 defines the records persisted in the state store.
package recordv1
