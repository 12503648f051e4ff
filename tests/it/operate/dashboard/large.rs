//! A simulated event stream from 64 validators at 10,000 tx/s. The stream is built from a real node's responses, scaled
//! up to 4 clusters of 16.

use serde_json::{Value, json};
use tests::client::Client;
use tests::wait::wait;

use super::browser::Browser;
use super::proxy::{Proxy, Reply};

pub(crate) struct LargeNetwork {
    pub(crate) proxy: Proxy,
    status: Value,
    vertex: Value,
    height: u64,
}

fn validator(n: u64) -> String {
    format!("c{}-{}", n % 64 / 16 + 1, n % 16 + 1)
}

pub(crate) fn with(base: &Value, changes: &Value) -> Value {
    Value::Object([base, changes].into_iter().flat_map(|it| it.as_object().unwrap().clone()).collect())
}

fn view(height: u64) -> Value {
    let votes: Value =
        (0..64).map(|n| (validator(n), json!([2 + (n * 7 + height) % 12, 11 + n * 5 % 16, null]))).collect();
    json!({
        "block_id": null, "block_num": height.to_string(), "certified_ms": 8, "epoch": "0", "final_ms": 22,
        "leader": validator(height), "notarized_ms": 10, "nullified_ms": null, "outcome": "FINAL",
        "view": height.to_string(), "votes": votes,
    })
}

impl LargeNetwork {
    pub(crate) fn open(browser: &mut Browser, client: &Client) -> Self {
        let proxy = Proxy::to(client.url());
        browser.open(&proxy.url);
        let cluster = |c: u64| {
            let children: Value = (16 * c..16 * c + 16)
                .map(validator)
                .map(|id| (id.clone(), json!({"name": id, "validator": id})))
                .collect();
            (c.to_string(), json!({"name": format!("<i>bank {}", c + 1), "children": children}))
        };
        proxy.answer(
            "/topology",
            Reply::Json(json!({"data": {"children": (0..4).map(cluster).collect::<Value>()}})),
        );
        proxy.answer("/views", Reply::Json(json!({"data": (0..32).map(view).collect::<Value>()})));
        proxy.answer("/live", Reply::Events);
        browser.chromium.call("Page.reload", &json!({}));
        wait("the page's stream", || proxy.streams.lock().first().map(drop).ok_or_else(String::new));
        let large = json!({"validators": 64, "heard": 64, "quorum": 43, "may_fail": 11});
        let status = with(&client.status(), &large);
        Self { proxy, status, vertex: client.get("/dag")["data"][0].take(), height: 10_000_000 }
    }

    pub(crate) fn status(&self) -> Value {
        let height = self.height;
        let link = |n: u64| {
            let noise = (n + height) % 7;
            json!({"validator": validator(n), "is_up": true, "clock_offset_ms": noise, "final_height": (height - noise).to_string()})
        };
        let (links, text): (Value, _) = ((1..64).map(link).collect(), height.to_string());
        with(
            &self.status,
            &json!({"links": links, "height": text, "final_height": text, "view": text, "leader": validator(height)}),
        )
    }

    pub(crate) fn tick(&mut self) {
        self.height += 10;
        let block = |n: u64| {
            let changes = json!({"block_num": n.to_string(), "parents": ["0"], "proposer": validator(n), "transactions": 250, "final_ms": 20 + n % 9});
            with(&self.vertex, &changes)
        };
        let blocks: Value = (0..10).map(|n| block(self.height - n)).collect();
        let total = (250 * self.height).to_string();
        self.proxy.send(
            "blocks",
            &json!({"blocks": blocks, "finality_ms": {"p50": 24, "p99": 61}, "transactions_total": total}),
        );
        if self.height % 40 == 10 {
            self.proxy.send("status", &json!({"node": self.status()}));
            self.proxy.send("view", &view(self.height));
        }
    }

    /// Sends blocks as fast as the page draws them. Returns the final heap size in MB and the peak number of DOM
    /// elements.
    pub(crate) fn run(&mut self, browser: &mut Browser, blocks: u64) -> (f64, u64) {
        let mut elements = 0;
        for _ in 0..blocks / 40 {
            (0..4).for_each(|_| self.tick());
            browser.until(&format!("document.querySelector('[href=\"#/block/{}\"]')", self.height));
            elements = elements.max(browser.count("*"));
        }
        // The page may allocate between a garbage collection and the measurement, so take the smallest of several
        // measurements.
        let readings = (0..8).map(|_| {
            browser.chromium.call("HeapProfiler.collectGarbage", &json!({}));
            let heap = browser.chromium.call("Runtime.getHeapUsage", &json!({}));
            heap["usedSize"].as_f64().unwrap() / 1e6
        });
        (readings.fold(f64::INFINITY, f64::min), elements)
    }
}
