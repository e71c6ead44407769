package check

// All are the promises, in the order in which reports show them.
var All = []Check{
	{"S1", "An accepted transfer is never lost.", nothingLost},
	{"S2", "A completed result equals one version of the origin's content.", bytesRight},
	{"S3", "A record has one owner at a time, and each write replaces the one before it.", oneOwner},
	{"S4", "Only faults make a transfer download bytes twice.", boundedWaste},
	{"S5", "All deliveries of a completion group have one id, and come when its members have ended.", oneEffect},
	{"S6", "A completed or canceled transfer stays so.", terminalStays},
	{"S7", "A reader of a destination sees nothing or the whole result.", neverPartial},
	{"S8", "Each error has a stable code that names its cause.", errorsHaveCodes},
	{"S9", "Memory stays within its limit.", withinMemory},
	{"S10", "The members of a serialized transfer group run one at a time.", oneByOne},
	{"S11", "After a completed run, the destination of a sync has what its source had at the request.", mirrored},
	{"S12", "A sync deletes only its own files that the source lacks, and nothing if a file has failed.", deletedOnEvidence},
	{"S13", "Old content never replaces new content, and each write of a sync names what it replaces.", neverOlder},
	{"S14", "The counts of a run say what it has done.", countsRight},
	{"S15", "Each run of a sync has one event id of its own.", oneEventPerRun},
	{"S16", "A namespace sees and touches only its own work.", namespacesApart},
	{"S17", "A node changes records and destinations only while it renews its lease.", writesFenced},
	{"S18", "A node loses shards only when its lease has ended, and its lease only when that is overdue.", takenFromEnded},
	{"L1", "A transfer that can complete does so after the faults.", allComplete},
	{"L2", "A transfer that cannot succeed fails.", doomedFail},
	{"L3", "Each task is delivered, or visibly given up.", delivered},
	{"L4", "No node crashes or logs an error, and all agree on the members after the faults.", staysUp},
	{"L5", "When a node is broken for good, the others accept all new work after 20 s.", othersTakeOver},
	{"L6", "Each run of a sync ends and is reported. It completes unless a file cannot be copied.", runsEnd},
}
