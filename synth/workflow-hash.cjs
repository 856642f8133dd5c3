// Prints a hash of the checked-out commit's version of the workflow that runs this action, or nothing if that is
// unknown. Comments, blank lines and the versions of actions do not count.
const { spawnSync } = require('node:child_process');
const { createHash } = require('node:crypto');

function git(...args) {
  const { status, stdout } = spawnSync('git', args, { cwd: process.env.GITHUB_WORKSPACE, encoding: 'utf8' });
  return status === 0 ? stdout : undefined;
}

// A # starts no comment inside quotes, or after text in a block scalar.
function significantLines(text) {
  const lines = [];
  let blockIndent = Infinity;
  for (const line of text.replace(/^\uFEFF/, '').split(/\r?\n/)) {
    if (/^\s*(#|$)/.test(line)) continue;
    if (line.search(/\S/) > blockIndent) {
      lines.push(line);
      continue;
    }
    const code = line.replace(/"(?:[^"\\]|\\.)*"|'[^']*'|\s+#.*/g, (match) => (/^\s/.test(match) ? '' : match)).trimEnd();
    blockIndent = /[:-] +[|>][\d+-]*$/.test(code) ? code.search(/[^\s-]/) : Infinity;
    lines.push(code.replace(/^([\s-]*uses: *[^\s@]+)@[^\s"']+/, '$1'));
  }
  return lines;
}

function read(commit, file) {
  const text = git('show', `${commit}:${file}`);
  return text === undefined ? undefined : significantLines(text).join('\n');
}

// GitHub names only the workflow that started the run, which may call the one with this action.
function reachable(commit, first) {
  const files = new Set([first]);
  for (const file of files) {
    for (const [, called] of read(commit, file)?.matchAll(/\buses: *["']?\.\/(\.github\/workflows\/[^\s"',}]+)/g) ?? []) files.add(called);
  }
  return [...files];
}

function workflowsWithThisAction() {
  const { GITHUB_SHA, GITHUB_WORKFLOW_REF = '' } = process.env;
  const commit = GITHUB_SHA && git('cat-file', '-e', GITHUB_SHA) !== undefined ? GITHUB_SHA : 'HEAD';
  const first = /\.github\/workflows\/[^@]+/.exec(GITHUB_WORKFLOW_REF)?.[0];
  // Other runners, such as act, name no workflow.
  const files = first ? reachable(commit, first) : git('ls-tree', '-z', '--name-only', commit, '.github/workflows/')?.split('\0');
  return (files ?? []).filter((file) => file && /\buses: *["']?[^\s"']+\/synth(?![\w./-])/.test(read(commit, file) ?? '')).sort();
}

const texts = workflowsWithThisAction().map((file) => read('HEAD', file));
if (texts.length > 0 && !texts.includes(undefined)) console.log(createHash('sha256').update(texts.join('\0')).digest('hex'));
