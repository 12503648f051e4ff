//! Whole statements. Each has a complete order, so that answers can be compared row by row.

use serde_json::Value as Json;
use tests::random::Random;
use tests::tables::columns;
use txfamilies::container::ColumnType;

use super::grammar::{AGGREGATES, AGGREGATES_OF_GROUPS, Generator, KINDS, Piece, Scope, WINDOW_FUNCTIONS};
use super::samples::{COLUMNS, pick};

pub(super) struct Statement {
    pub(super) sql: String,
    pub(super) parameters: Vec<Json>,
    pub(super) postgresql: String,
    /// The types of the columns `c0`, `c1`...
    pub(super) kinds: Vec<char>,
}

/// Floats are no keys, because their last digits may differ.
const KEY_KINDS: &[char] = &['b', 'i', 'd', 'd', 's', 't', 't', 'x'];

/// A SELECT whose first `keys` columns determine the others.
struct Select {
    text: Piece,
    kinds: Vec<char>,
    keys: usize,
}

pub(super) fn generate(random: &mut Random) -> Statement {
    let mut generator = Generator { random, parameters: Vec::new() };
    let Select { text, kinds, keys } = generator.select(true);
    let order = Piece::list((0..keys).map(|key| generator.direction(Piece::same(&format!("c{key}")))));
    let limit = Piece::same(pick(generator.random, &["", "", " LIMIT 5", " LIMIT 3 OFFSET 2"]));
    let text = if keys == 0 { text } else { Piece::of("$1 ORDER BY $2$3", &[text, order, limit]) };
    let (sql, parameters) = number_by_position(&text.ours, &generator.parameters);
    Statement { sql, parameters, postgresql: text.theirs, kinds }
}

/// Numbers the parameters that the text uses. Unless one occurs twice, it writes plain `?`.
fn number_by_position(sql: &str, values: &[Json]) -> (String, Vec<Json>) {
    let mut parts = sql.split('?');
    let (mut sql, mut used) = (parts.next().unwrap().to_owned(), Vec::new());
    for part in parts {
        let (number, rest) = part.split_at(part.find(|it: char| !it.is_ascii_digit()).unwrap_or(part.len()));
        let number: usize = number.parse().unwrap();
        let earlier = used.iter().position(|used| *used == number);
        used.extend(earlier.is_none().then_some(number));
        sql += &format!("?{}{rest}", earlier.map_or(String::new(), |index| (index + 1).to_string()));
    }
    (sql, used.into_iter().map(|number| values[number - 1].clone()).collect())
}

/// The columns of a container. PostgreSQL would compute with narrower numbers than SQLite does.
fn scope_of(table: &str) -> Scope {
    let mut scope = Scope::new();
    for column in columns(COLUMNS) {
        let (kinds, cast) = match column.kind {
            ColumnType::Bool => ("b", ""),
            ColumnType::Float | ColumnType::Double => ("f", "::text::float8"),
            ColumnType::Decimal(_) if column.name.matches("price") => ("da", ""),
            ColumnType::Decimal(_) => ("d", ""),
            ColumnType::String if column.name.matches("code") => ("sc", ""),
            ColumnType::String => ("s", ""),
            ColumnType::Blob => ("x", ""),
            ColumnType::Timestamp => ("t", ""),
            _ => ("i", "::bigint"),
        };
        let ours = format!("{table}{}", column.name);
        scope.extend(
            kinds.chars().map(|kind| (kind, Piece { theirs: ours.clone() + cast, ours: ours.clone() })),
        );
    }
    scope
}

fn named(columns: Vec<(char, Piece)>) -> (Vec<char>, Piece) {
    let (kinds, pieces): (_, Vec<_>) = columns.into_iter().unzip();
    let name = |(index, piece)| Piece::of(&format!("$1 AS c{index}"), &[piece]);
    (kinds, Piece::list(pieces.into_iter().enumerate().map(name)))
}

impl Generator<'_> {
    fn select(&mut self, may_nest: bool) -> Select {
        match self.random.index(if may_nest { 10 } else { 8 }) {
            0..3 => self.of_rows(),
            3..6 => {
                let (from, scope) = self.source();
                self.of_groups(from, &scope)
            }
            6 => self.of_windows(),
            7 => self.of_sets(),
            _ => self.of_subquery(),
        }
    }

    fn some(&mut self, kinds: &[char], scope: &Scope, most: usize) -> Scope {
        let count = 1 + self.random.index(most);
        let column = |_| {
            let (kind, depth) = (pick(self.random, kinds), self.random.index(3));
            (kind, self.expression(kind, scope, depth))
        };
        (0..count).map(column).collect()
    }

    fn condition(&mut self, keyword: &str, scope: &Scope) -> Piece {
        match self.random.index(4) {
            0 => Piece::default(),
            depth => Piece::of(&format!(" {keyword} $1"), &[self.expression('b', scope, depth.min(2))]),
        }
    }

    /// SQLite sorts NULL first.
    fn direction(&mut self, key: Piece) -> Piece {
        let (ours, theirs) =
            pick(self.random, &[("$1", "$1 NULLS FIRST"), ("$1 DESC", "$1 DESC NULLS LAST")]);
        Piece::fill(ours, theirs, &[key])
    }

    /// The clauses FROM and WHERE. The scope begins with an integer that identifies a row.
    fn source(&mut self) -> (Piece, Scope) {
        let (from, scope) = match self.random.index(4) {
            0 => {
                let id = ('i', Piece::same("(a.id * 100 + coalesce(b.id, 0))"));
                let join = pick(self.random, &["JOIN", "LEFT JOIN"]);
                let on = pick(
                    self.random,
                    &["a.ts = b.due", "a.price = b.total", "a.qty > b.price", "a.code = b.name"],
                );
                (
                    format!("items a {join} groups b ON {on}"),
                    [vec![id], scope_of("a."), scope_of("b.")].concat(),
                )
            }
            _ => ("items".to_owned(), scope_of("")),
        };
        (Piece::of(&format!("FROM {from}$1"), &[self.condition("WHERE", &scope)]), scope)
    }

    fn of_rows(&mut self) -> Select {
        let (from, scope) = self.source();
        let columns = [self.some(KEY_KINDS, &scope, 1), scope[..1].to_vec(), self.some(KINDS, &scope, 3)];
        let (kinds, list) = named(columns.concat());
        Select { text: Piece::of("SELECT $1 $2", &[list, from]), kinds, keys: 2 }
    }

    fn of_groups(&mut self, from: Piece, scope: &Scope) -> Select {
        let keys = if self.random.once_in(3) { Scope::new() } else { self.some(KEY_KINDS, scope, 2) };
        let rules = [AGGREGATES, AGGREGATES_OF_GROUPS].concat();
        let aggregate = |_| {
            let (rule, depth) = (pick(self.random, &rules), self.random.index(2));
            (rule.0, self.apply(rule, scope, depth))
        };
        let aggregates: Scope = (0..5).map(aggregate).collect();
        let exact: Scope = aggregates.iter().filter(|aggregate| aggregate.0 != 'f').cloned().collect();
        let count = keys.len();
        let (kinds, list) = named([keys, aggregates[..2].to_vec(), self.some(KEY_KINDS, &exact, 1)].concat());
        let groups = match count {
            0 => Piece::default(),
            _ => Piece::of(
                [" GROUP BY 1$1", " GROUP BY 1, 2$1"][count - 1],
                &[self.condition("HAVING", &exact)],
            ),
        };
        Select { text: Piece::of("SELECT $1 $2$3", &[list, from, groups]), kinds, keys: count }
    }

    fn of_windows(&mut self) -> Select {
        let (from, scope) = self.source();
        let rule = pick(self.random, &[AGGREGATES, WINDOW_FUNCTIONS].concat());
        let function = self.apply(rule, &scope, 1);
        let [partition, order] = [(); 2].map(|()| {
            let kind = pick(self.random, KEY_KINDS);
            self.expression(kind, &scope, 0)
        });
        let frame = Piece::same(pick(self.random, &["", " ROWS BETWEEN 2 PRECEDING AND 1 FOLLOWING"]));
        let operands = [function, partition, self.direction(order), scope[0].1.clone(), frame];
        let window = Piece::of("$1 OVER (PARTITION BY $2 ORDER BY $3, $4$5)", &operands);
        let (kinds, list) = named(vec![scope[0].clone(), (rule.0, window)]);
        Select { text: Piece::of("SELECT $1 $2", &[list, from]), kinds, keys: 1 }
    }

    fn of_sets(&mut self) -> Select {
        let kind = pick(self.random, KEY_KINDS);
        let [left, right] = [(); 2].map(|()| {
            let (from, scope) = self.source();
            Piece::of("$1 AS c0 $2", &[self.expression(kind, &scope, 1), from])
        });
        let text = match pick(self.random, &["", "UNION", "UNION ALL", "INTERSECT", "EXCEPT"]) {
            "" => Piece::of("SELECT DISTINCT $1", &[left]),
            operator => Piece::of(&format!("SELECT $1 {operator} SELECT $2"), &[left, right]),
        };
        Select { text, kinds: vec![kind], keys: 1 }
    }

    fn of_subquery(&mut self) -> Select {
        let Select { text, kinds, .. } = self.select(false);
        let column = |(index, kind)| (kind, Piece::same(&format!("q.c{index}")));
        let scope: Scope = kinds.into_iter().enumerate().map(column).filter(|it| it.0 != 'f').collect();
        let condition = self.condition("WHERE", &scope);
        if self.random.once_in(2) {
            return self.of_groups(Piece::of("FROM ($1) q$2", &[text, condition]), &scope);
        }
        let outer = self.of_groups(Piece::of("FROM q$1", &[condition]), &scope);
        Select { text: Piece::of("WITH q AS ($1) $2", &[text, outer.text]), ..outer }
    }
}
