// Reports errors as common.sh does.

// An error that the user can fix. Any other is a bug, and keeps its stack trace.
class Failure extends Error {}

// A message can quote what the app or a pull request wrote, which must not become a workflow command.
function printError(message) {
  const text = message.replaceAll('%', '%25').replace(/\p{Cc}/gu, ' ').replaceAll('##[', '#[');
  console.log(`::error title=cdkd-action synth::${text}`);
  process.exitCode = 1;
}

function run(main) {
  try {
    main();
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    printError(error.message);
  }
}

module.exports = { Failure, printError, run };
