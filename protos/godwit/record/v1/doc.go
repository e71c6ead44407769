// Package recordv1 has the records of the state store.
package recordv1
