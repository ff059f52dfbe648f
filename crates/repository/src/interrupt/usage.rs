//! How much work processes have done.

/// The work that some processes have done.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Usage {
    /// The bytes that they have read and written. `None` if the system does not count them.
    pub bytes: Option<u64>,
    pub processor_time: std::time::Duration,
}
