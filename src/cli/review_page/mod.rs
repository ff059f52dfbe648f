//! `review` without a verdict: she reads in a browser, and confirms in her terminal.

#[cfg(not(feature = "panel"))]
mod absent;
#[cfg(feature = "panel")]
mod browser;
#[cfg(feature = "panel")]
mod confirmation;
#[cfg(feature = "panel")]
mod finished;
#[cfg(feature = "panel")]
mod port;
mod request;
#[cfg(feature = "panel")]
mod reviewer;
#[cfg(feature = "panel")]
mod sitting;

#[cfg(not(feature = "panel"))]
pub(crate) use absent::review_in_page;
pub(crate) use request::PageReview;
#[cfg(feature = "panel")]
pub(crate) use sitting::review_in_page;
