// Answers questions about the project in the current directory, without running any of its code.
const fs = require('node:fs');
const { namesParts } = require('./environments-file.cjs');

function read(file) {
  try {
    return JSON.parse(fs.readFileSync(file, 'utf8').trim());
  } catch {
    return {}; // the package manager reports a missing or invalid file
  }
}

// A lock file from npm 6 lists none.
const packages = () => Object.entries(read('package-lock.json').packages ?? {});

const queries = {
  // Workspaces have their own node_modules, and npm builds a package from git as it fetches it.
  'modules-are-copyable'() {
    const all = packages();
    return all.length > 0 && !all.some(([, entry]) => entry.link || entry.resolved?.startsWith('git'));
  },
  'packages-with-scripts'() {
    return packages().filter(([path, entry]) => path && entry.hasInstallScript).map(([path]) => `./${path}`).join('\n');
  },
  'has-program-named-cdk'() {
    const { name, bin } = read('package.json');
    return typeof bin === 'string' ? /(^|\/)cdk$/.test(name) : Boolean(bin?.cdk);
  },
  'environments-are-parts': namesParts,
};

process.stdout.write(String(queries[process.argv[2]]()));
