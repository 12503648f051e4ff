//! A mock of a cloud's key service, for the libraries' `ExternalKey`.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::HEXLOWER;
use parking_lot::Mutex;
use serde_json::Value;

use crate::front::{self, response_with};
use crate::tools;
use crate::user::User;

/// Longer than a client waits for other calls that could share a request.
const LATENCY: Duration = Duration::from_millis(40);

/// Signs like a cloud's key service: slowly, with random secp256k1 signatures in DER, and with S as it comes.
pub struct KeyService {
    user: User,
    public_key: Vec<u8>,
    requests: Mutex<Requests>,
}

#[derive(Default)]
struct Requests {
    count: u64,
    /// The numbers of the requests that have yet to fail.
    failing: Vec<u64>,
    has_high_s: bool,
}

impl KeyService {
    /// Creates the key in `test-service.pem`, and its public key in `service.pub`.
    pub fn new(user: &User) -> Arc<Self> {
        tools::require("openssl");
        user.ok("openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:secp256k1 -out test-service.pem
            openssl pkey -in test-service.pem -pubout -outform der -out service.der
            openssl ec -in test-service.pem -pubout -conv_form compressed -outform der |
                tail -c 33 | od -An -tx1 | tr -d ' \\n' > service.pub");
        let public_key = std::fs::read(user.file("service.der")).unwrap();
        Arc::new(Self { user: user.clone(), public_key, requests: Mutex::default() })
    }

    /// A `SubjectPublicKeyInfo` in DER.
    pub fn public_key(&self) -> &[u8] {
        &self.public_key
    }

    pub fn sign(&self, digest: &[u8]) -> io::Result<Vec<u8>> {
        std::thread::sleep(LATENCY);
        if self.requests.lock().next_fails() {
            return Err(io::Error::other("the key service is busy"));
        }
        let escaped = Vec::from_iter(digest.iter().map(|byte| format!("\\x{byte:02x}"))).concat();
        let script = format!("printf '{escaped}' | openssl pkeyutl -sign -inkey test-service.pem");
        let output = self.user.command(&script).output()?;
        assert!(output.status.success(), "{output:?}");
        // S has a leading zero byte if its highest bit is set.
        let length_of_s = output.stdout[usize::from(output.stdout[3]) + 5];
        self.requests.lock().has_high_s |= length_of_s == 33;
        Ok(output.stdout)
    }

    /// Returns a URL for the drivers in other processes. A request's path is the digest in hex.
    pub fn serve(self: Arc<Self>) -> String {
        front::serve(move |request| {
            match self.sign(&HEXLOWER.decode(&request.target().as_bytes()[1..]).unwrap()) {
                Ok(signature) => response_with("200 OK", signature),
                Err(error) => response_with("503 Service Unavailable", error.to_string()),
            }
        })
    }

    /// `failing` in `step` lists the signatures that fail, counted from 1 from now on.
    pub fn begin_step(&self, step: &Value) {
        let mut requests = self.requests.lock();
        let numbers = step["failing"].as_array().into_iter().flatten();
        let failing = Vec::from_iter(numbers.map(|number| requests.count + number.as_u64().unwrap()));
        requests.failing.extend(failing);
    }

    /// Fails if the scenario has not exercised what it should.
    pub fn check_use(&self) -> Result<(), String> {
        let Requests { count, failing, has_high_s } = &*self.requests.lock();
        if failing.is_empty() && *has_high_s {
            return Ok(());
        }
        Err(format!("after {count} signatures, {failing:?} have yet to fail, and has_high_s is {has_high_s}"))
    }
}

impl Requests {
    fn next_fails(&mut self) -> bool {
        self.count += 1;
        let position = self.failing.iter().position(|number| *number == self.count);
        position.map(|position| self.failing.remove(position)).is_some()
    }
}
