package main

// commandCodes lists the error codes that only the CLI uses. They have no HTTP status or class.
var commandCodes = codeList{
	{Code: "client.interrupted", Exit: 130, Advice: "The command was interrupted."},
	{Code: "client.invalid", Exit: 2, Advice: "The server's URL or the token is unusable."},
	{Code: "demo.failed", Exit: 1, Advice: "A check of the demo failed. Its output names the check."},
	{Code: "doctor.unsafe", Exit: 1, Advice: "A check of the node's configuration or stores failed. The output names the check."},
	{Code: "file.exists", Exit: 5, Advice: "An output file already exists."},
	{Code: "file.unreadable", Exit: 2, Advice: "An input file cannot be read."},
	{Code: "file.unwritable", Exit: 1, Advice: "An output file cannot be written."},
	{Code: "server.incompatible", Exit: 6, Advice: "The server is not godwit, or is too old and needs an upgrade."},
	{Code: "server.not_ready", Exit: 1, Advice: "The server is starting, draining or stopping."},
	{Code: "server.unreachable", Exit: 6, Advice: "No server responds, or its certificate is not trusted."},
	{Code: "state.copy_invalid", Exit: 9, Advice: "The file is not a complete backup; nothing was written."},
	{Code: "state.damaged", Exit: 1, Advice: "`godwit state` found damaged records."},
	{Code: "state.in_use", Exit: 5, Advice: "A node is using the state store."},
	{Code: "state.not_empty", Exit: 5, Advice: "A restore needs an empty state store; nothing was written."},
	{Code: "state.not_found", Exit: 4, Advice: "The state store is empty, or a restore was interrupted."},
	{Code: "transfer.canceled", Exit: 1, Advice: "The transfer was canceled."},
	{Code: "transfer.some_failed", Exit: 7, Advice: "Some transfers failed or were canceled, or files differ."},
	{Code: "usage.invalid", Exit: 2, Advice: "The command line, a variable or the configuration is wrong."},
	{Code: "wait.interrupted", Exit: 130, Advice: "The command was interrupted."},
	{Code: "wait.timeout", Exit: 10, Advice: "`--timeout` expired."},
}
