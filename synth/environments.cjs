// Builds and synthesizes each environment of cdkd-environments.json, and joins the results in cdk.out. Each gets
// the same files and variables as if it were the only one. The arguments are those of the context input.
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { Failure, run } = require('./annotations.cjs');
const { FILE, readEnvironments } = require('./environments-file.cjs');
const { backUp } = require('./backup.cjs');

// The app always writes here, so that its assets get the same hashes as with plain cdk synth.
const OUTPUT = path.resolve('cdk.out');

function checkContext({ name, context }, inputs) {
  for (const [key, value] of context) {
    if (/[\r\n]/.test(value)) {
      throw new Failure(`The context value ${key} of the environment ${name} has a line break, at which the cdk CLI would cut it. Pass it in variables instead.`);
    }
    if (inputs.some((input) => input.startsWith(`${key}=`) && input !== `${key}=${value}`)) {
      throw new Failure(`The context input contradicts the value of ${key} for the environment ${name} in ${FILE}. Remove ${key} from the input.`);
    }
  }
}

function variablesOf({ name, account, region, variables }) {
  return {
    ...process.env,
    ...Object.fromEntries(variables),
    ...(account && { CDK_DEFAULT_ACCOUNT: account }),
    ...(region && { CDK_DEFAULT_REGION: region, AWS_REGION: region, AWS_DEFAULT_REGION: region }),
    SYNTH_ENVIRONMENT: name,
    SYNTH_PREVIEW: '',
  };
}

function bash(args, env) {
  const { status, error } = spawnSync('bash', args, { env, stdio: 'inherit' });
  if (error) throw error;
  return status === 0;
}

// build returns the variables for the synthesis. As in a step of its own, the command can add some through
// GITHUB_ENV and GITHUB_PATH, but only for this environment.
function build(name, env, directory) {
  if (!process.env.SYNTH_BUILD) return env;
  const files = { GITHUB_ENV: path.join(directory, 'variables'), GITHUB_PATH: path.join(directory, 'path') };
  for (const file of Object.values(files)) fs.writeFileSync(file, '');
  if (!bash(['-eo', 'pipefail', '-c', process.env.SYNTH_BUILD], { ...env, ...files })) {
    throw new Failure(`The build command failed for the environment ${name}, and the log has its error.`);
  }
  const read = (file) => fs.readFileSync(file, 'utf8').replaceAll('\r\n', '\n');
  const result = { ...env };
  for (const { groups } of read(files.GITHUB_ENV).matchAll(/^(?<key>[^=\n]+?)(?:=(?<line>.*)|<<(?<end>.+)\n(?<lines>[^]*?)\n?^\k<end>)$/gm)) {
    result[groups.key] = groups.line ?? groups.lines;
  }
  for (const entry of read(files.GITHUB_PATH).split('\n').filter(Boolean)) result.PATH = entry + path.delimiter + result.PATH;
  return result;
}

function synthesize(environment, directory) {
  console.log(`Synthesizing the environment ${environment.name}.`);
  const flags = environment.context.flatMap(([key, value]) => ['--context', `${key}=${value}`]);
  const env = build(environment.name, variablesOf(environment), directory);
  if (!bash([path.join(__dirname, 'synthesize.sh'), ...flags], env)) throw new Failure(`The environment ${environment.name} was not synthesized.`);
}

// In a container job, the workspace and RUNNER_TEMP are different mounts, between which fs.rename fails.
function move(from, to) {
  if (!bash(['-c', 'mv -- "$1" "$2"', 'mv', from, to], process.env)) throw new Failure(`Cannot move ${from} to ${to}.`);
}

function manifest(environments) {
  const artifacts = {};
  for (const { name, account, region } of environments) {
    artifacts[name] = {
      type: 'cdkd:environment',
      environment: `aws://${account || 'unknown-account'}/${region || 'unknown-region'}`,
      properties: { directoryName: name },
    };
  }
  return `${JSON.stringify({ version: '36.0.0', artifacts }, null, 2)}\n`;
}

// saveWorkspace returns a function that undoes all later changes.
function saveWorkspace(backups) {
  const workspace = fs.realpathSync(process.env.GITHUB_WORKSPACE);
  const root = process.cwd().startsWith(workspace + path.sep) ? workspace : process.cwd();
  const restore = backUp(root, backups, [OUTPUT, fs.realpathSync(process.env.RUNNER_TEMP)]);
  return () => {
    try {
      restore();
    } catch (error) {
      throw new Failure(`Cannot undo the previous environment's build, which must write files as the job's user: ${error.message}`);
    }
  };
}

function synthesizeAll(environments, temporary) {
  const [backups, results] = ['backups', 'results'].map((name) => fs.mkdtempSync(path.join(temporary, name)));
  const restore = environments.length > 1 ? saveWorkspace(backups) : null;
  for (const environment of environments) {
    if (environment !== environments[0]) restore();
    synthesize(environment, temporary);
    move(OUTPUT, path.join(results, environment.name));
  }
  return results;
}

// withoutOutput hides an existing cdk.out from the action, so that its files are neither uploaded nor lost.
function withoutOutput(temporary, action) {
  if (!fs.existsSync(OUTPUT)) return action();
  const earlier = path.join(temporary, 'earlier');
  move(OUTPUT, earlier);
  try {
    return action();
  } finally {
    fs.rmSync(OUTPUT, { recursive: true, force: true });
    move(earlier, OUTPUT);
  }
}

run(() => {
  const environments = readEnvironments();
  for (const environment of environments) checkContext(environment, process.argv.slice(2));

  const temporary = fs.mkdtempSync(path.join(process.env.RUNNER_TEMP, 'environments.'));
  const results = withoutOutput(temporary, () => synthesizeAll(environments, temporary));
  fs.mkdirSync(OUTPUT, { recursive: true });
  for (const { name } of environments) {
    fs.rmSync(path.join(OUTPUT, name), { recursive: true, force: true });
    move(path.join(results, name), path.join(OUTPUT, name));
  }
  fs.writeFileSync(path.join(OUTPUT, 'manifest.json'), manifest(environments));
  fs.rmSync(temporary, { recursive: true });
  fs.appendFileSync(process.env.GITHUB_OUTPUT, `contents=./manifest.json ${environments.map(({ name }) => `./${name}`).join(' ')}\n`);
});
