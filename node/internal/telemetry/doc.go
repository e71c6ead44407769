// Package telemetry provides the Prometheus metrics of a node ([Meter]), and exports its traces
// ([Traces]) if the OpenTelemetry environment variables name a collector.
//
// Traces are sent as OTLP over HTTP. OpenTelemetry's own client for that protocol would pull in all
// of gRPC.
package telemetry
