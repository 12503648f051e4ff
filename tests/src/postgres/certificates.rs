//! Certificates for servers and clients, generated with OpenSSL.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::binary::run;
use crate::tools;

/// The files `NAME.crt` and `NAME.key`.
pub struct Certificate {
    pub file: PathBuf,
    pub key: PathBuf,
}

impl Certificate {
    /// Creates a self-signed certificate that can also act as a CA. `path` must have no file extension.
    pub fn self_signed(path: &Path, common_name: &str) -> Self {
        let (made, mut request) = Self::request(path, common_name);
        run(request.args(["-x509", "-out"]).arg(&made.file)).ok();
        made
    }

    /// Issues a certificate with extensions such as `subjectAltName=IP:127.0.0.1`. If there are no extensions, OpenSSL
    /// 3.0 creates an X.509 version 1 certificate.
    pub fn issue(&self, path: &Path, common_name: &str, extensions: &[&str]) -> Self {
        let (made, mut request) = Self::request(path, common_name);
        let request_file = path.with_extension("csr");
        request.args(extensions.iter().flat_map(|extension| ["-addext", extension]));
        run(request.arg("-out").arg(&request_file)).ok();
        let mut sign = openssl();
        sign.args(["x509", "-req", "-copy_extensions", "copy", "-in"]).arg(&request_file);
        run(sign.arg("-CA").arg(&self.file).arg("-CAkey").arg(&self.key).arg("-out").arg(&made.file)).ok();
        made
    }

    fn request(path: &Path, common_name: &str) -> (Self, Command) {
        let made = Self { file: path.with_extension("crt"), key: path.with_extension("key") };
        let mut request = openssl();
        request.args(["req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]);
        request.args(["-subj", &format!("/CN={common_name}"), "-keyout"]).arg(&made.key);
        (made, request)
    }
}

pub fn openssl() -> Command {
    tools::require("openssl");
    Command::new("openssl")
}
