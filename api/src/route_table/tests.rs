//! What the table opens to limited tokens. `tests/it/operate/login/limits` walks it on a real node.

use axum::Router;
use axum::body::Body;
use axum::routing::any;
use hyper::service::Service as _;
use hyper_util::service::TowerToHyperService;

use super::*;

/// A row as somebody would add it who has never heard of limited tokens.
fn new_route() -> Route {
    let parameters = &[PathName, Head, Text("join", "Another container.")];
    route(
        READ,
        Topic::Containers,
        "/containers/{name}/new",
        || async {},
        "getNew",
        "",
        parameters,
        json("", ""),
        &[],
    )
}

/// Checks a request of a token for `deals`, after a router has matched it to the path of `row`.
async fn check(row: Route, method: Method, uri: &str) -> Result<(), OutsideLimit> {
    let keep = |request: Request| async move { Extension(request.into_parts().0) };
    let router = TowerToHyperService::new(Router::new().route(row.path, any(keep)).fallback(keep));
    let request = Request::builder().method(method).uri(uri).body(Body::empty()).unwrap();
    let matched = router.call(request).await.unwrap().extensions_mut().remove().unwrap();
    let mut table = routes();
    table.push(row);
    check_limit_in(
        &table,
        &Request::from_parts(matched, Body::empty()),
        &vec!["deals".to_owned()].try_into().unwrap(),
    )
}

#[tokio::test]
async fn a_new_route_is_closed_to_limited_tokens_until_its_row_opens_it() {
    assert_eq!(check(new_route(), Method::GET, "/containers/deals/new").await, Err(OutsideLimit::Route));
    for (method, uri, expected) in [
        (Method::GET, "/containers/deals/new", Ok(())),
        (Method::HEAD, "/containers/DEALS/new?at=1&fresh=true", Ok(())),
        (Method::POST, "/containers/deals/new", Err(OutsideLimit::Route)),
        (Method::GET, "/containers/deals/newer", Err(OutsideLimit::Route)),
        (Method::GET, "/containers/deals2/new", Err(OutsideLimit::Container)),
        (Method::GET, "/containers/deals/new?join=wages", Err(OutsideLimit::Parameter("join".to_owned()))),
    ] {
        assert_eq!(
            check(new_route().for_limited(NamedContainer, &["head"]), method, uri).await,
            expected,
            "{uri}"
        );
    }
}

#[test]
fn a_row_opens_only_parameters_that_it_describes() {
    for route in routes() {
        let described =
            Vec::from_iter(route.parameters.iter().map(|parameter| parameter.describe()["name"].take()));
        for name in route.limited.iter().flat_map(|limited| limited.parameters) {
            assert!(described.contains(&(*name).into()), "{}: {name}", route.path);
        }
    }
}
