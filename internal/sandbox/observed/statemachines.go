package observed

// ExpressHasNoExecutions refuses to list the executions of an express state machine.
var ExpressHasNoExecutions = row(Refusal{
	Service: "SFN", Operation: "ListExecutions", Status: 400, Code: "StateMachineTypeNotSupported",
	Message: "This operation is not supported by this type of state machine",
	Source:  "cdkd issue 7420",
})
