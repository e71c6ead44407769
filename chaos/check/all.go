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
	{"L1", "A transfer that can complete does so after the faults.", allComplete},
	{"L2", "A transfer that cannot succeed fails.", doomedFail},
	{"L3", "Each task is delivered, or visibly given up.", delivered},
	{"L4", "No node crashes or logs an error, and all agree on the members after the faults.", staysUp},
	{"L5", "When a node is broken for good, the others accept all new work after 20 s.", othersTakeOver},
}
