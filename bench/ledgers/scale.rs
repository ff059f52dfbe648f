//! Measures the peak memory of processes.
#![allow(dead_code, reason = "each benchmark uses a part of it")]

use std::path::{Path, PathBuf};

use super::world::World;

/// Records the memory of processes.
pub struct Scale {
    program: PathBuf,
    file: PathBuf,
}

impl Scale {
    /// Returns a scale that keeps its files in this world.
    pub fn in_world(world: &World) -> Scale {
        let scale = Scale {
            program: world.path("peak"),
            file: world.path("peaks"),
        };
        if !scale.program.exists() {
            super::timing::compile_peak(&scale.program);
        }
        scale
    }

    /// Returns the peak memory of the program, in kB.
    pub fn of(&self, world: &World, dir: &Path, program: &str, args: &[&str]) -> u64 {
        let file = self.file.display().to_string();
        world.run(
            self.program.to_str().unwrap(),
            dir,
            &[&[file.as_str(), program], args].concat(),
        );
        self.read()
    }

    fn read(&self) -> u64 {
        let lines = std::fs::read_to_string(&self.file).unwrap_or_default();
        let _ = std::fs::remove_file(&self.file);
        lines
            .lines()
            .filter_map(|line| line.parse().ok())
            .max()
            .unwrap_or(0)
    }
}
