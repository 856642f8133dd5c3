// Undoes what a build or a synthesis did to the workspace. It does not ask git, which knows nothing about the
// contents of ignored files, such as a .env file that an earlier step wrote.
const fs = require('node:fs');
const path = require('node:path');

// Installed packages are too many to copy, so all environments share them. Build tools keep their output beside
// them, in directories such as node_modules/.cache.
const isInstalled = (name) => /^([^.]|\.(bin$|bun|modules\.|package-|pnpm|store$|yarn))/.test(name);

function children(directory) {
  const names = fs.readdirSync(directory);
  if (path.basename(directory) === 'node_modules') return names.filter((name) => !isInstalled(name));
  if (names.includes('pyvenv.cfg')) return [];
  return names.filter((name) => name !== '.git');
}

const stat = (file) => fs.lstatSync(file, { bigint: true, throwIfNoEntry: false });

// A write changes ctime even if the tool then resets mtime.
const version = (stats) => `${stats.ino} ${stats.size} ${stats.ctimeNs}`;

function isReadable(file) {
  try {
    fs.accessSync(file, fs.constants.R_OK);
    return true;
  } catch {
    return false;
  }
}

// backUp copies the files below root to the directory backups, and returns a function that restores them and
// deletes all newer files. It leaves the paths in excluded alone.
function backUp(root, backups, excluded) {
  let count = 0;
  const leaveAlone = () => {};

  function save(file) {
    if (excluded.includes(file)) return leaveAlone;
    const stats = stat(file);
    if (stats?.isSymbolicLink()) return saveLink(file);
    if (!isReadable(file)) return leaveAlone; // such as the volume of a service container
    if (stats.isDirectory()) return saveDirectory(file);
    return stats.isFile() ? saveFile(file, stats) : leaveAlone;
  }

  function saveLink(file) {
    const target = fs.readlinkSync(file);
    return () => {
      if (stat(file)?.isSymbolicLink() && fs.readlinkSync(file) === target) return;
      fs.rmSync(file, { recursive: true, force: true });
      fs.symlinkSync(target, file);
    };
  }

  function saveFile(file, stats) {
    const backup = path.join(backups, String(count++));
    fs.copyFileSync(file, backup, fs.constants.COPYFILE_FICLONE);
    return () => {
      const now = stat(file);
      if (now && version(now) === version(stats)) return;
      fs.rmSync(file, { recursive: true, force: true });
      fs.copyFileSync(backup, file);
      fs.utimesSync(file, stats.atime, stats.mtime); // tools such as make compare the times of sources and outputs
    };
  }

  function saveDirectory(directory) {
    const saved = new Map(children(directory).map((name) => [name, save(path.join(directory, name))]));
    return () => {
      if (!stat(directory)?.isDirectory()) {
        fs.rmSync(directory, { force: true });
        fs.mkdirSync(directory);
      }
      for (const name of children(directory)) {
        const file = path.join(directory, name);
        if (!saved.has(name) && !excluded.includes(file)) fs.rmSync(file, { recursive: true, force: true });
      }
      for (const restore of saved.values()) restore();
    };
  }

  return saveDirectory(root);
}

module.exports = { backUp };
