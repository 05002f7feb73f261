"""Sends the same statements to Cluster and to PostgreSQL. Arguments: a check, the two ports, and for some checks a seed and a count."""
import contextlib, math, pathlib, random, re, sys, tempfile, uuid
from datetime import date, time
from decimal import Decimal

import psycopg

CHECK, *PORTS = sys.argv[1:4]
URLS = [f"postgresql://postgres@127.0.0.1:{port}/postgresql?gssencmode=disable" for port in PORTS]
OURS, REAL = (psycopg.connect(url, autocommit=True, prepare_threshold=None) for url in URLS)

# A capital letter stands for an expression of a type. Each list has the leaves first.
GRAMMAR = {
    "I": ("id ; qty ; small ; 0 ; 1 ; 2 ; -3 ; 7 ; null::int",
          "I + I ; I - I * I ; I / I ; I % I ; - I ; abs(I) ; I & I ; mod(I, I) ; length(T) ; strpos(T, T) ; position(T in T) ; ascii(T) ;"
          "D - D ; N::int ; F::int ; B::int ; I::text::int ; I + '2' ; octet_length(T) ; (array[I, I])[I] ;"
          "array_position(array[T, T], T) ; (select max(o.qty) from goods o where o.id < I)"),
    "N": ("price ; 0.5 ; -2.50 ; 1e2 ; 0.001 ; 12345.678 ; big::numeric",
          "N + N ; N - I ; N * N ; N / N ; I / N ; N / 3 ; N % N ; - N ; round(N) ; round(N, 1) ; round(N, -1) ; trunc(N, 2) ;"
          "abs(N) ; sign(N) ; F::numeric ; ratio::numeric ; N::numeric(12, 1) ; N::text::numeric ; coalesce(N, I) ; nullif(I, N) ;"
          "ceil(N) ; floor(N) ; floor(N / 7) ; ceil(I / N) ; round(N / N, 3) ;"
          "extract(second from S) ; extract(epoch from S) ; extract(epoch from V) ; extract(dow from D) ; extract(week from S) ;"
          "extract(day from V) ; extract(hour from V) ; extract(second from V) ; extract(month from V) ; extract(epoch from D)"),
    "F": ("rate ; ratio ; 0.5::float ; 2.5::float8 ; '1e15'::float8",
          "F + F ; F * N ; F / I ; I - F ; F / F ; N::float ; N::real ; round(F) ; round(I) ; ceil(F) ; floor(I) ; trunc(F) ; sign(F) ;"
          "ln(F) ; I ^ 2 ; power(F, 2) ; date_part('second', S) ; date_part('epoch', S) ; date_part('hour', D) ; F::text::float8 ;"
          "coalesce(F, I) ; nullif(I, F) ; - F ; sqrt(F)"),
    "T": ("city ; note ; 'a'::text ; ''::text ; 'ß'::text ; text 'o_' ; null::text",
          "T || T ; T || I ; N || T ; upper(T) ; lower(T) ; trim(T) ; trim(leading 'Oa' from T) ; rtrim(T, T) ; left(T, I) ; right(T, I) ;"
          "substr(T, I) ; substring(T from I for I) ; replace(T, T, T) ; translate(T, T, T) ; lpad(T, I % 9, T) ; rpad(T, I % 9) ; md5(T) ;"
          "repeat(T, I % 3) ; split_part(T, '_', I) ; concat(T, I, B) ; concat_ws(T, T, D) ; F::text ; N::text ; S::text ; B::text ;"
          "T::varchar(2) ; S::time::text ; initcap(T) ; chr(I + 200) ; format('%s%%%s', T, B) ; array_to_string(array[T, T], ',') ;"
          r"regexp_replace(T, '\W+', '-', 'g') ; substring(T from '(\w)\w$') ; (string_to_array(T, '_'))[I] ; to_char(N, 'FM99,990.09')"),
    "D": ("sold ; date '2024-02-29'", "D + I ; D - I ; S::date ; D::text::date ; make_date(2026, 2, I)"),
    "S": ("seen ; paid ; timestamp '2026-01-31 23:59:59.5' ; timestamptz '2026-03-29 02:30:00+02'",
          "S + V ; S - V ; D + V ; V + S ; date_trunc('month', S) ; date_trunc('week', D) ; date_trunc('second', S) ; D::timestamp ;"
          "S at time zone 'Europe/Oslo' ; S at time zone 'UTC' ; S::text::timestamp ; S + '1 day' ; to_timestamp(F) ;"
          "date_bin('7 hours', S, S) ; date_bin(V, S, '2001-01-01')"),
    "V": ("interval '1 month' ; interval '-36 hours' ; interval '1 year 2 days 03:04:05.6' ; interval '2' day ; interval '1 day -1 hour' ;"
          "interval '23 hours'",
          "S - S ; V + V ; V - V ; - V ; V * I ; (I || ' days')::interval ; S::time - S::time ; age(S, S) ; age(D, S) ; V / I ; V / N ;"
          "F * V ; make_interval(I, days => I, secs => F)"),
    "B": ("fresh ; true ; null::bool",
          "I = I ; I < N ; N = N ; N >= F ; F = F ; F = 0.1 ; T < T ; T = T ; D < S ; S > '2026-01-02' ; V > V ; V = V ; B and B or not B ;"
          r"T like '%a\_b%' ; T like '_\%%' ; T not like '___' ; T ilike T ; T like '_!_%' escape '!' ; T ilike 'z_r%' ; T ~ '^O' ;"
          r"T ~* 'o[^x]*$' ; T !~ '(?p)a.b|\d{2}' ; T ~ '(?p)a[^x]b' ; T ~ 'a.b' ; I in (I, N) ; T not in ('Oslo', T) ; I between I and N ;"
          "I is null ; B is not true ; N is distinct from I ; I = any('{1,7}') ; I <> all(array[I, I]) ; I > any(array[I, N]) ;"
          "I = any('{}') ; T like any(array['O%', T]) ; I in (select qty from goods) ; N > all(select qty from goods where id < 3) ;"
          "B = B ; starts_with(T, T) ; exists (select 1 from goods o where o.qty = I + goods.id) ; (I, T) in ((I, T), (N, 'Oslo')) ;"
          "(I, B) not in (select qty, fresh from goods)"),
}
ANY = ["coalesce(X, X)", "nullif(X, X)", "greatest(X, X)", "least(X, X)", "case when B then X else X end", "case I when I then X end"]
QUERIES = ["select X from goods order by id"] * 9 + [
    "select id from goods where B order by X desc, id", "select distinct X from goods order by 1 desc",
    "select X, count(*), sum(I), avg(I) from goods group by 1 order by 1", "select avg(N), sum(N), max(T), count(distinct X) from goods",
    "select array_agg(I order by T desc, id) filter (where B), string_agg(distinct T, ','), bool_and(B) from goods",
    "select rank() over (order by X desc), lag(N, 1, I) over (order by id), avg(I) over (partition by B order by I) from goods order by id",
    "select I from goods union select N from goods except select I from goods order by 1",
    "select v / 7, v from (select id, N as v from goods) s order by id",
    "select stddev(I), var_pop(N), stddev_pop(N), sum(V), avg(V) from goods", "select mode() within group (order by X desc) from goods",
    "select percentile_cont(0.37) within group (order by N), percentile_disc(0.5) within group (order by X desc) from goods",
    "select a, b, grouping(a, b), sum(c) from (select X a, B b, I c from goods) s group by cube (a, b) order by 3, 1, 2",
]

EVERYDAY = r"""
select count(*), sum(qty), avg(price), avg(price) / 100, round(100.0 * count(city) / count(*), 1), sum(big), min(sold) from goods
select qty / 2, price / 7 / 3, round(rate::numeric, 5), round(0.5::float), 1, 'a', null, qty::text, 1::int8 from goods order by id
select id as qty, qty + 1 as "Next" from public.goods where note like '%a\_b%' or city ~ '^O' order by qty desc
select id % 2 as qty from goods group by qty, id % 2 having count(*) > 0 order by (1)
select distinct on (city) city, id from goods order by city desc, id desc limit 3 offset 1
select * from goods a full join (values (1.0, 'x'), (9.5, null)) b(id, tag) using (id) order by id
select g.id, l.* from goods g left join lateral (select o.id from goods o where o.id > g.id order by 1 limit 1) l on true order by 1
select a.id, c.id from (goods a join goods b on a.id = b.qty) cross join goods c order by 1, 2 fetch first 5 rows only
with goods as (select -id as id from goods), b(n) as (select id from goods) select n, (select max(id) from public.goods) from b order by n
(select id from goods order by id desc limit 2) union all select '7' union all select null order by id desc
select * from generate_series(1, 3) n, unnest(array['a', 'b']) with ordinality u(v, i) order by 1, 3
select generate_series from generate_series(timestamp '2026-01-31', '2026-05-01', '1 month') order by 1
select d::date from generate_series(date '2026-01-30', date '2026-02-02', interval '1 day') d order by d
select sum(qty) over (order by id rows between 1 preceding and current row), ntile(2) over (order by id) from goods order by id
select 2^3^2, -2^2, 1<-1, 7*-1, not 1 = 2 is true, 'a' || 1 + 2, e'a\tb''', $$'$$, '\x00ff'::bytea, '{"a": 1}'::jsonb, .5 x
select interval '-00:30:00', interval '1m', interval '2 mons -3 days 100:00', interval '-1.5 secs', interval '1 week', '1:30'::time
select floor(extract(epoch from seen) / 300) * 300 as time, avg(qty) from goods group by 1 order by 1
select var_pop('nan'::float8), stddev_pop('inf'::real), var_pop(1::float8), (-2147483648.4)::float8::int, 2.5::float8::smallint
select "_"."id" from (select * from "public"."goods" "$Table") "_" where ((select 1) + 1) in ((select 2)) order by "_"."id"
"""
ANALYSES = r"""
select percentile_cont(0.5) within group (order by price), percentile_cont(0.33) within group (order by rate desc nulls first) from goods
select percentile_cont(array[0, 0.9, null, 1]) within group (order by qty) filter (where id > 1) from goods group by fresh order by 1
select percentile_disc(array[0, 0.25, 0.26, 1]) within group (order by city), percentile_disc(null::float) within group (order by id)
    from goods
select percentile_cont(0.3) within group (order by seen - sold), percentile_disc(0.5) within group (order by seen - paid) from goods
select mode() within group (order by city), mode() within group (order by fresh), mode() within group (order by price desc) from goods
select mode() within group (order by n % 5000 desc), mode() within group (order by n % 5000) from generate_series(1, 300000) n
select mode() within group (order by x), mode() within group (order by 0.25 desc) from unnest('{1, 1, nan, nan, nan}'::float8[]) x
select stddev(qty), variance(price), stddev_pop(price), var_pop(small), stddev(big), stddev(1), round(stddev(coalesce(price, 0)), 2)
    from goods
select stddev(price) over w, var_pop(qty) filter (where id > 1) over w from goods window w as (order by id) order by id
select round(corr(qty, price)::numeric, 12), covar_pop(id, 2), corr(id, 1), covar_samp(id, qty) filter (where id < 3) from goods
select sum(seen - sold), avg(age(seen, paid)), sum(seen - paid) / 7, 0.3 * max(age(sold, paid)) from goods
select age(date '2026-03-01', date '2024-01-31'), age(timestamp '2024-01-31 12:00', '2026-03-01'), age(current_date - 1) < '3 days'
select date_bin('15 minutes', seen, '2001-01-01'), date_bin('1 week', paid, date '2030-01-07'), date_bin('1h', sold, seen)
    from goods order by id
select make_interval(days => qty, hours := 2), make_interval(1, 2, 3, 4, 5, 6, 7.5), make_interval(secs => rate) from goods order by id
select timestamptz '2026-07-01 12:00+02', '2026-07-01T12:00 -0330'::timestamptz, (sold || ' 1:00:01 +02')::timestamptz
    from goods order by id
select rank() over w, sum(qty) over (p order by id rows 1 preceding)
    from goods window p as (partition by fresh), w as (p order by id) order by id
select city, sum(count(*)) over w from goods group by 1 having true window w as (order by city) order by row_number() over w desc
select count(*) over (order by sold range between interval '1 day' preceding and '1 year' following) from goods order by id
select count(*) over (w range interval '90' day preceding), count(*) over (w range '0s' preceding)
    from goods window w as (order by paid desc) order by id
select city, fresh, grouping(city, fresh), count(*), avg(price) from goods group by rollup (city, fresh) order by 3, 1, 2
select upper(city) as c, qty / 2, count(*) from goods group by cube (c, 2), upper(city) having grouping(qty / 2) = 1 order by 1, 2
select city, fresh, count(*) from goods group by grouping sets ((city, fresh), rollup (1), (), fresh) order by 1, 2, 3
select coalesce(city, 'all'), count(*) from goods where id > 9 group by rollup (city)
select * from (select city, count(*) from goods group by rollup (city)) s where city is null order by 2
select id, (qty, city) in ((1, 'Oslo'), (2, null)), (id, qty) <> (1, 1.0), (id, qty) not in (select qty, small from goods)
    from goods order by id
select count(*) from generate_series(1, 100000) n where (n, n % 7) in (select m, m % 5 from generate_series(1, 100000) m)
select id from goods o where (id, qty) not in (select id, qty from goods where city = o.city and id > 1) order by id
select regexp_replace(note, '\s+', ' ', 'g'), regexp_replace(city, '(\w)(\w+)', '\2\1\&\\\0\3\'), city ~* '^[\w\s]+$' from goods order by id
select regexp_replace(city, '^\s+|\s+$', '', 'g'), regexp_replace(city, '[^a-z]*', '', 'gi'), regexp_count(note, '\W')
    from goods order by id
select substring('https://www.a.org/b' from '^https?://(?:www\.)?([^/]+)'), regexp_match('a.csv', '(\w+)\.(csv|txt)(\.gz)?$')
select regexp_replace('<b>a</b>', '<.*?>', '', 'g'), regexp_substr('a 12.5', '-?\d+(\.\d+)?'), regexp_like('A', 'a', 'i')
select id, regexp_split_to_table(city, '[lr]'), unnest(string_to_array(note, '_')) from goods order by 1, 2, 3
select initcap(city || ' o''neil 1ST éA_b'), chr(id + 8363), format('%s: %s%%', city, price), array_to_string(array[fresh], '')
    from goods order by id
select string_agg(distinct initcap(city), ', '), max(regexp_replace('Mrs. A', '^(Mr|Mrs|Ms)\.? ', '')) from goods
select to_char(price, 'FM$9,990.00'), to_char(qty, '000'), to_char(rate * 100, 'S990D9%'), to_char(big, '9G999" m"') from goods order by id
select coalesce(price, 0)::text, case when fresh then price when id = 2 then 1.0 else coalesce(qty, 0.000) end || '' from goods order by id
with t as (select city, avg(price) m from goods group by city) select round(100 * m / sum(m) over (), 1) from t order by city
select round((m / sum(m) over () - 1) * 100, 2), floor(m / 7) from (select avg(price) m from goods group by city) t order by 1
"""
INVALID = """
select percentile_cont(1.5) within group (order by id) from goods
select percentile_cont(0.5) within group (order by id) over () from goods
select sum(id) over w from goods
select 1 from goods window w as (), w as ()
select sum(id) over (w order by id) from goods window w as (order by qty)
select interval '1 day' / (id - 1) from goods
select date_bin('1 month', seen, seen) from goods
select (id, qty) in ((1, 2, 3)) from goods
select format('%s %s', id) from goods
select regexp_replace(city, '[z-a]', '') from goods
"""
# DuckDB would give another answer to each of these.
REFUSED = r"""
select substring('ab' from 'a|ab')
select regexp_replace('baac', 'a*', '-', 'g')
select regexp_match('a@b', '(.*?)@(.*)')
select regexp_match('b', '(a*c?)?b')
select 'ि' ~ '\w'
select 'é' ~ '\yé'
select stddev(distinct qty * small) from goods
select stddev(price / qty) from goods
select unnest(array[1, 1]), count(*) from goods group by 1
select to_char(0.1::real, '9.99999999')
select seen - sold, count(*) from goods group by rollup (1)
select (m / 7)::float8 from (select avg(qty) / 3 m from goods) s
"""
DECLARED = """
create table scratch (id int, starts time, badge uuid, doc json, breaks time[])
insert into scratch values (1, '9:00', 'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11', '{"a": 1}', '{9:30}'), (2, '17:00:00', null, null, null)
select id, doc::text from scratch where starts <= '17:00' order by starts desc
select id from scratch where badge = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11' and '09:30' = any(breaks)
select data_type from information_schema.columns where table_name = 'scratch' and column_name in ('starts', 'badge', 'doc') order by 1
update scratch set starts = starts + interval '1 hour', doc = '[]'::jsonb where id = 1
delete from scratch where starts > '12:00'
"""

# These instants lie around midnight, and around the changes of Berlin's clocks.
INSTANTS = """unnest('{2026-01-31 23:30+00, 2026-03-28 01:30+00, 2026-03-29 01:00+00, 2026-10-24 00:30+00, 2026-10-25 00:30+00,
    2026-10-25 01:30:15.5+00, null}'::timestamptz[]) t order by t.t"""
ZONED = """
select t, array[t], t::text, t::date, date(t), t::timestamp, t::time, t::date::timestamptz, t::timestamp::text::timestamptz from ?
select date_trunc('month', t), date_trunc('day', t), date_trunc('hour', t), extract(day from t), date_part('epoch', t) from ?
select t + interval '1 day', t - interval '1 mon -2 hours', interval '24 hours' + t, age(t, '2026-01-01'), t > date '2026-02-01' from ?
select to_char(t, 'YYYY-MM-DD HH24 OF TZH TZM'), t at time zone 'UTC', t::text::timestamptz, t - '2026-03-29', t || '' from ?
select '2026-03-29 02:30'::timestamptz, '2026-10-25 02:30'::timestamptz, '2026-07-01Z'::timestamptz, 'infinity'::timestamptz::text
select to_timestamp('2026-07-01 12', 'YYYY-MM-DD HH24'), current_date = now()::date, localtimestamp = now()::timestamp, age(current_date)
select * from generate_series(date '2026-03-28', date '2026-03-31', interval '1 day') order by 1
select * from generate_series(timestamptz '2026-10-25 01:00', '2026-10-25 04:00', '1 hour') order by 1
"""

# A question mark in INTERVALS stands for these rows. Two have the same length in different forms.
LENGTHS = """(values (1, interval '1 day -06:30'), (2, interval '18 hours'), (3, interval '17:30'), (5, null),
    (4, interval '1 month -29 days -7 hours'), (6, interval '-1 day 44 hours')) s(id, span)"""
INTERVALS = """
select id, span > interval '20 hours', span = '17:30', span between '17:00' and '18:00', span in ('17:00', '20:00') from ? order by id
select id, extract(day from greatest(span, '18 hours')), least(span, null, '19 hours'), nullif(span, '17:30') from ? order by span, id
select min(span), extract(hour from max(span)), count(distinct span) from ?
select span, count(*), count(span), rank() over (order by span) from ? group by 1 having span > '17:00' order by span desc
select extract(epoch from span * 2), max(span * 2) from ? group by span * 2 order by span * 2
select distinct span from ? order by 1
select distinct on (span) id from ? order by span, id desc
select id, count(*) over (partition by span), sum(id) over (order by span) from ? order by id
select id from ? join (values (interval '17:30')) o(span) using (span) where span in (select interval '1 day -06:30') order by id
select span from ? union all select '19 hours' order by 1
select array_position(array[span], '17:30'), array[span] < '{19:00}', interval '18:30' > all(array[span]) from ? order by id
"""
WRITES = """
create table scratch as select id, qty / 2 as half, price, city from goods
alter table scratch add column Weight float
insert into scratch values (7, 2.5, 1.005, 12), (8, default, '3', null)
insert into scratch (id, weight) select id + 10, price / 3 from goods
update scratch s set half = s.id / 2, price = s.price / 3 from goods g where g.id = s.id and g.note like '%\\_%'
update scratch set (half, price) = (price, half), city = 'x' where id = 7
with odd as (select id from goods where id / 2 * 2 <> id) delete from scratch using odd where odd.id + 10 = scratch.id
merge into scratch s using goods g on g.id * 3 = s.id when matched and qty > 1 then delete when matched then update set half = 9 / 2 \
when not matched then insert (id, city) values (id * 3, note)
"""
NAMES = """
create table "postgresql"."public"."scratch" as select postgresql.public.goods.*, public.goods.id + 1 as next from postgresql.public.goods
insert into "postgresql"."public"."scratch" (id) select "postgresql"."public"."goods".id + 10 from "postgresql"."public"."goods"
update postgresql.public.scratch set qty = 0 where postgresql.public.scratch.id = 2
delete from "postgresql"."public"."scratch" where id = 1
alter table postgresql.public.scratch add column more int
select count(*) from "postgresql".information_schema.columns where table_name = 'scratch'
select postgresql.id, public.* from scratch postgresql join goods public using (id) order by 1
truncate table "postgresql"."public"."scratch"
"""
PRINTED = """YYYY YY IYYY Q MM IW WW W DDD DD D ID HH24 HH12 HH MI SS MS US Month MONTH month Mon MON Day DAY Dy dy AM pm TZ OF TZH TZM yyyy
    mm dd hh24 mi FMDD FMMonth FMDay FMHH12 FMMS DDth FMDDTH fmmm "T" "Week" , - - / : . % ' 年""".split() + [" "] * 5
PARSED = ["YYYY-MM-DD HH24:MI:SS.US", "YYYYMMDDHH24MISS", "DD/MM/YY", "Mon DD, YYYY HH12:MI AM", "FMDD Month YYYY", "yyyy-mm", "YYYY",
          'YYYY-MM-DD"T"HH24:MI:SS.MSTZH:TZM', "Dy, DD Mon YYYY HH:MI:SS TZHTZM", "FMMM/FMDD/YYYY FMHH24:MI", "DDMONYYYY", "YYYY年MM月DD日"]


def plain(value):
    return "NaN" if isinstance(value, float) and math.isnan(value) else value


def answer(connection, query, values=None):
    try:
        cursor = connection.execute(query, values, binary=len(query) % 2)
        if cursor.description is None:
            return cursor.statusmessage
        # Cluster has one type for strings.
        columns = [(column.name, 25 if column.type_code == 1043 else column.type_code) for column in cursor.description]
        return columns, [list(map(plain, row)) for row in cursor]
    except psycopg.Error as error:
        assert not connection.broken, (query, error)
        return error


def same(query, values=None):
    ours, real = answer(OURS, query, values), answer(REAL, query, values)
    assert ours == real, f"{query}\n{ours}\n{real}"


def both(call):
    ours, real = call(OURS), call(REAL)
    assert ours == real, f"{ours}\n{real}"
    return real


def expand(text, depth, kind):
    def expression(match):
        own = kind if match[0] == "X" else match[0]
        leaves, others = ([form.strip() for form in forms.split(";")] for forms in GRAMMAR[own])
        is_leaf = depth == 0 or random.random() < 0.15
        return "(" + expand(random.choice(leaves if is_leaf else others * 2 + ANY), depth - 1, own) + ")"

    return re.sub(r"\b[INFTDSVBX]\b", expression, text)


def check_random(seed, count, zone="UTC", types="IINNNFFTTDSVBBB"):
    same(f"set time zone '{zone}'")
    random.seed(int(seed))
    wrong, refused, equal = [], [], 0
    for _ in range(int(count)):
        query = expand(random.choice(QUERIES), random.choice([1, 1, 2, 2, 3]), random.choice(types))
        ours, real = answer(OURS, query), answer(REAL, query)
        equal += ours == real
        if isinstance(ours, Exception):
            refused += [] if isinstance(real, Exception) else [f"{query}\n  {ours.diag.message_primary}"]

        # Either server may skip a part of an expression that does not affect the result, and with it an error in the data.
        elif ours != real and not isinstance(real, psycopg.DataError):
            wrong.append(f"{query}\n  {ours}\n  {real}")
    print(f"{equal} equal, {len(refused)} refused, {len(wrong)} wrong", *sorted(refused, key=len), sep="\n", file=sys.stderr)
    assert not wrong, "\n".join(sorted(wrong, key=len))
    assert len(refused) < equal / 10


def check_everyday():
    for query in EVERYDAY.strip().splitlines():
        same(query)
    same("select id from goods where price > %s and sold = any(%s) and note <> %s order by id limit %s",
         ["5.251", ["2026-01-01", "2026-01-02"], "x'; --\u00a0", 2])
    for query in ["select 1 / (id - 1) from goods", "select rate / 0 from goods", "select price / 0 from goods", "select '1.5'::int",
                  "select id from goods where city = 1", "select id from goods where qty", "select id as a, a + 1 from goods",
                  "select id from goods a, goods b", "select 2147483647 + id from goods", "select price::text::int from goods"]:
        assert both(lambda connection: isinstance(answer(connection, query), Exception)), query
    for query in "select 2147483647.6::float8::int", "select 32767.6::real::smallint", "update goods set id = max(id)":
        same_error(query)
    assert answer(OURS, "select count(*) over (order by price range 5.25 preceding) from goods").sqlstate == "42804"


def check_analyses():
    for query in ANALYSES.strip().replace("\n    ", " ").splitlines():
        same(query)
    for query in INVALID.strip().splitlines():
        same_error(query)
    for query in REFUSED.strip().splitlines():
        assert (answer(OURS, query).sqlstate, isinstance(answer(REAL, query), Exception)) == ("0A000", False), query
    same("select percentile_cont(%s) within group (order by qty), max(regexp_replace(city, %s, %s)) from goods", [0.5, "[lr]", "-"])


def check_classes():
    """The ranges leave out marks, which Cluster refuses, and the characters that only recent versions of Unicode have."""
    codes = "generate_series(1, 12351) n where n < 768 or n between 880 and 1154 or n between 8192 and 8383 or n between 8448 and 10175"
    same(rf"select n, chr(n) ~ '\w', chr(n) ~ '[^\s]', chr(n) ~ '\D', chr(n) ~ '[[:alnum:]]', initcap(chr(n) || 'Aa' || chr(n)) "
         f"from {codes} or n in (1632, 5760, 12288, 12295) order by n")


def check_patterns(seed, count):
    def pattern(depth):
        def piece():
            atom = random.choice(["a", "a", "b", "b", "é", " ", ".", "[ab]", "[^a]", r"\w", r"\s", r"\W", "ab"])
            atom = random.choice(["(", "(", "(?:"]) + pattern(depth - 1) + ")" if depth and random.random() < 0.35 else atom
            return atom + random.choice(["", "", "", "", "?", "?", "*", "+", "+", "{2}", "{1,2}"] + ["*?", "+?"] * (random.random() < 0.2))

        def branch():
            return "^" * (random.random() < 0.1) + "".join(piece() for _ in range(random.randint(1, 3))) + "$" * (random.random() < 0.1)

        return "|".join(branch() for _ in range(random.choice([1, 1, 1, 1, 2, 3])))

    random.seed(int(seed))
    texts = ", ".join(quote("".join(random.choices("aaaabbbbAé \n", k=random.randrange(9)))) for _ in range(150))
    calls = ["t ~ P", "substring(t from P)", "regexp_match(t, P)", "regexp_match(t, P, 'i')", r"regexp_replace(t, P, '<\1|\2|\&>')",
             r"regexp_replace(t, P, '<\1>', 'g')", "regexp_replace(t, P, '', 'g')", "regexp_split_to_array(t, P)", "regexp_count(t, P)"]
    compare([f"select t, {random.choice(calls).replace('P', quote(pattern(random.choice([0, 1, 1, 2]))))} "
             f"from unnest(array[{texts}]) t order by t" for _ in range(int(count))], 0.4)


def check_names():
    for statement in NAMES.strip().splitlines():
        same(statement)
        same("select * from scratch order by id")
    same("create view postgresql.public.some_ids as select id from postgresql.public.scratch")
    try:
        same_error("drop table scratch restrict")
        assert "some_ids" in str(answer(OURS, "drop table scratch cascade"))
    finally:
        same('drop view "postgresql"."public"."some_ids" cascade')
    for statement in "drop table postgresql.public.scratch restrict", 'drop table if exists "postgresql"."public"."scratch" cascade':
        same(statement)


def compare(queries, share):
    """Cluster answers as PostgreSQL does, or fails. It answers at least a share of the queries that PostgreSQL answers."""
    answers = [(query, answer(OURS, query), answer(REAL, query)) for query in queries]
    wrong = [f"{query}\n  {ours}\n  {real}" for query, ours, real in answers if ours != real and not isinstance(ours, Exception)]
    valid = [(query, ours) for query, ours, real in answers if not isinstance(real, Exception)]
    refused = [f"{query}\n  {ours.diag.message_primary}" for query, ours in valid if isinstance(ours, Exception)]
    print(f"{len(valid)} valid, {len(refused)} refused, {len(wrong)} wrong", *refused, sep="\n", file=sys.stderr)
    assert not wrong, "\n".join(sorted(wrong, key=len))
    assert valid and len(valid) - len(refused) >= share * len(valid)


def quote(text):
    return "'" + text.replace("'", "''") + "'"


def check_formats(seed, count):
    def moment():
        return f"timestamptz '1900-01-01' + {random.randrange(55_000)} * interval '1 day' + interval '{random.randrange(86_400)}.012 sec'"

    def parse():
        form = random.choice(PARSED)
        text = REAL.execute(f"select to_char({moment()}, {quote(form)})").fetchone()[0]
        text = text.replace("+00:00", random.choice(["-00:30", "+05:45"])).replace("+0000", "-0330")
        at, other = random.randrange(len(text)), random.choice("0139 -/x")
        text = random.choice([text, text.lower(), text[:at], text + other, text[:at] + random.choice([other, ""]) + text[at + 1:]])
        return f"select {random.choice(['to_date', 'to_timestamp'])}({quote(text)}, {quote(form)})"

    def printed():
        return quote("".join(random.choices(PRINTED, k=random.randrange(5))))

    def number():
        whole = ",".join("".join(random.choices("9990", k=random.randint(1, 3))) for _ in range(random.randint(1, 2)))
        fraction = "".join(random.choices("90", k=random.randrange(4)))
        form = "".join(random.choice(["", part]) for part in ("FM", "$", "S")) + whole + (fraction and "." + fraction)
        values = "0, 0.004, -0.004, 0.5, -0.125, 1, -7, 9.995, 10, 100.1, -999.9996, 1000, 12345.678, -654321, 1e7, null"
        return f"select to_char(n::{random.choice(['numeric', 'float8', 'int'])}, '{form}') from unnest(array[{values}]) n order by n"

    random.seed(int(seed))
    compare([parse() for _ in range(int(count))], 0.6)
    compare([f"select to_char({moment()}, {printed()}), to_char(seen, {printed()}), to_char(sold, {printed()}) from goods order by id"
             for _ in range(int(count))], 0.7)
    compare([number() for _ in range(int(count) // 2)], 1)
    same("select id from goods where seen >= TO_TIMESTAMP('2026-01-02 00:00:00.000000', 'YYYY-MM-DD HH24:MI:SS.US') order by 1")
    same("select to_date(sold::text, %s), to_timestamp(seen::text, 'YYYY-MM-DD HH24:MI:SS.US'), to_date(city, null) from goods order by id",
         ["YYYY-MM-DD"])


def check_writes():
    for statement in WRITES.strip().splitlines():
        same(statement)
        same("select * from scratch order by id")


def same_error(query):
    both(lambda connection: answer(connection, query).sqlstate)


def check_declared():
    for statement in DECLARED.strip().splitlines():
        same(statement)
        same("select * from scratch order by id")
    same("select id from scratch where badge = %s and starts = %s", [uuid.UUID("a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"), time(10)])
    for column, value in ("badge", "not a uuid"), ("doc", '{"a": '), ("doc", "[1,]"):
        same_error(f"insert into scratch ({column}) values ('{value}')")
    for options in "(format binary)", "":
        for connection in OURS, REAL:
            with connection.cursor().copy(f"copy (select id + 1, starts, badge, doc from scratch) to stdout {options}") as copy:
                content = b"".join(copy)
            with connection.cursor().copy(f"copy scratch (id, starts, badge, doc) from stdin {options}") as copy:
                copy.write(content)
        same("select * from scratch order by id, breaks")


def check_views():
    """PostgreSQL lets no type change under a view, so the referee is the view's own query."""
    def rows(query, connection=OURS):
        return connection.execute(query).fetchall()

    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "jan.csv").write_text("who,hours\nada,8\nbob,7\n")
        totals = f"select who, sum(hours), max(hours) /* a\r\n* FROM */ from '{folder}/*.csv'\ngroup by who"
        OURS.execute("create table scratch (p numeric(10, 2), q int)")
        views = {"totals (who, total)": totals, "costs": "select p * q from scratch", "amounts": "select q from scratch",
                 "longest": "select max(total) from totals"}
        try:
            for name, query in views.items():
                OURS.execute(f"create view {name} as {query}")
            assert rows("select * from longest") == [(8,)]
            pathlib.Path(folder, "feb.csv").write_text("who,hours\nada,0.4\nbob,7.5\n")
            OURS.execute("create or replace table scratch as select 0.0049::numeric(10, 4) as p, 1000 as q")

            assert rows("select * from totals order by 1") == rows(f"{totals} order by 1") == [("ada", 8.4, 8), ("bob", 14.5, 7.5)]
            assert rows("with scratch as (select 1) select * from longest, costs") == [(14.5, Decimal("4.9"))]
            duck = psycopg.connect(URLS[0], dbname="cluster", autocommit=True)
            assert rows("from amounts", duck) == [(1000,)]
            for connection, query in (duck, "from totals"), (duck, "from costs"), (OURS, "create view other as select * from costs"):
                assert "SHOW CREATE VIEW" in str(answer(connection, query)), query
            assert "-- create view costs as select p * q from scratch\n" in rows("show create view costs")[0][0]
            OURS.execute("create or replace view costs as select p * q from scratch")
            assert rows("from costs", duck) == [(Decimal("4.9"),)]
        finally:
            for name in views:
                OURS.execute(f"drop view if exists {name.split()[0]}")

        # The first rows of this file suggest integers.
        pathlib.Path(folder, "late.csv").write_text("n\n" + "1\n" * 200_000 + "0.5\n")
        late = answer(OURS, f"select sum(n) from '{folder}/late.csv'")
        assert "read_csv (types)" in str(late) or late[1] == [[200_000.5]], late


def check_intervals():
    for query in INTERVALS.strip().splitlines():
        same(query.replace("?", LENGTHS))
    same("select interval '1 day' intersect select interval '24 hours'")
    assert answer(OURS, f"select span from {LENGTHS} except select '17:30'").sqlstate == "0A000"


def check_sqlalchemy():
    import sqlalchemy as sa

    def run(url):
        engine = sa.create_engine(url)
        c = sa.Table("goods", sa.MetaData(), autoload_with=engine).c
        queries = [sa.select(c.qty // 2, c.qty / 3, c.price * Decimal("1.1"), c.city + "!", sa.extract("year", c.seen)).order_by(c.id),
                   sa.select(c.id).where(c.note.contains("a_b", autoescape=True) | c.city.regexp_match("^O")).order_by(c.id),
                   sa.select(c.city, sa.func.count(), sa.func.avg(c.price)).group_by(c.city).order_by(c.city.desc()).limit(3).offset(0),
                   sa.select(c.id).where(c.id.in_([1, 2]), c.id.not_in([]), c.sold >= date(2026, 1, 2), c.city.icontains("RI"))]
        with engine.connect() as connection:
            return [connection.execute(query).all() for query in queries]

    for driver in "psycopg", "psycopg2":
        both(lambda connection: run(URLS[connection is REAL].replace(":", f"+{driver}:", 1)))


def check_copy():
    def export(connection):
        with connection.cursor().copy(f"copy (select * from goods order by id) to stdout {options}") as copy:
            return b"".join(copy)

    def load(connection, content, columns="", piece=7):
        with (cursor := connection.cursor()).copy(f"copy scratch {columns} from stdin {options}") as copy:
            for start in range(0, len(content), piece):
                copy.write(content[start:start + piece])
        return cursor.rowcount

    same("create table scratch as select * from goods limit 0")
    for options in "(format binary)", "with csv header", "(format csv, delimiter ';', null 'Oslo')", "":
        data = both(export)
        both(lambda connection: load(connection, data))
    for data, columns in (b"", ""), (b"8\t\\303\\xbc\\q\\\n\r\n\\.\r\n", "(id, note)"), (b"\\N\n\n", "(note)"):
        both(lambda connection: load(connection, data, columns))
    options = "with csv header"
    both(lambda connection: load(connection, b'"Sales,\nof May"\n9,x\n', "(id, note)"))
    for options, line in ("with csv", '{},"a ""{}""\r\n"b\r\n'), ("", " {} \t\"{}\\\\\\\t\\\n\n"):
        data = "".join(line.format(1000 + n, "ü" * (n * 7919 % 9973)) for n in range(500)).encode()
        both(lambda connection: load(connection, data, "(id, note)", piece=100_000))
    same("select id, md5(note) from scratch where id >= 1000 order by 1, 2")
    same("delete from scratch where id >= 1000")
    for data in b"9\n1.5\n", b"9\n1\t2\n", b"\xff\n", b"\\0\n", b"9\r1\n", b"\\.\n9\n", b"9\\":
        try:
            assert not load(OURS, data, "(id)")
        except psycopg.DataError:
            same("select * from scratch order by id, note")
    same("drop table scratch")
    same("create table scratch (small int2, big int8, single float4, twice float8)")
    for data in b"-007\t9223372036854775807\t0.1\t-0.0\n1\t\\N\t16777217\t123456789.123456789\n", b" 1\t+2\t1e3\tNaN\n":
        both(lambda connection: load(connection, data))
    for data in b"32768\t1\t1\t1\n", b"1\t1.0\t1\t1\n", b"1\t1\t1" + b"0" * 40 + b"\t1\n", b"1\t1_0\t1\t1\n":
        with contextlib.suppress(psycopg.DataError):
            assert not load(OURS, data), data
    same("select * from scratch order by small, big")
    check_repeated_rows()


def check_repeated_rows():
    """A block translates the INSERT for its first row only."""
    def insert(connection, rows):
        with connection.transaction():
            connection.cursor().executemany(
                'insert into scratch ("Note", id, price, seen) values (%s, %s::bigint, %s, %s::timestamp without time zone)', rows)

    same("drop table scratch")
    same('create table scratch (id int, unused text, "Note" text, price numeric(6, 2), seen timestamptz)')
    rows = [(note, n, f"{n}.005", f"2026-07-0{n + 1} 10:00") for n, note in enumerate(["a", "it's", "", "' AS x", None, "a\\b", "$1"])]
    both(lambda connection: insert(connection, rows))
    with contextlib.suppress(psycopg.DataError):
        insert(OURS, rows + [("late", 9, "no number", "2026-07-01 10:00")])
    same("select * from scratch order by id")


def check_cursors():
    def read(connection):
        with connection.transaction(), connection.cursor("big") as cursor:
            cursor.execute("select n, md5(n::text) from generate_series(1, %s::int) n order by n", [500_000])
            first = cursor.fetchmany(3)
            cursor.scroll(499_990)
            connection.execute("declare held cursor with hold for select id from goods order by id")
            rest = cursor.fetchall()
        return first, rest, [answer(connection, text) for text in ("fetch held", "fetch all in held", "fetch 1 held", "close held")]

    both(read)
    assert answer(OURS, "fetch held").sqlstate == "34000"


def check_zones():
    def texts(connection):
        result = connection.pgconn.exec_(query.replace("?", INSTANTS).encode())
        assert result.ntuples, (query, result.error_message)
        return [[result.get_value(row, column) for column in range(result.nfields)] for row in range(result.ntuples)]

    def load(connection):
        with connection.transaction(), connection.cursor().copy("copy scratch from stdin") as copy:
            copy.write("2026-07-01 00:30\t2026-07-01\n2026-07-01 00:30+00\t\\N\n")
        with connection.transaction():
            connection.execute("insert into scratch values (%s, timestamptz '2026-01-31 23:30+00')", ["2026-01-01 00:30"])

    for zone in "'Europe/Berlin'", "'GMT+03:30'":
        same(f"set time zone {zone}")
        for query in ZONED.strip().splitlines():
            both(texts)
    query = "select timestamptz '2026-01-31 23:30+00'"
    for zone in "-7", "5.5", "'+02:00'", "interval '-03:30' hour to minute", "local", "'america/st_johns'":
        same(f"set time zone {zone}")
        both(lambda connection: (texts(connection), connection.info.parameter_status("TimeZone")))
    same_error("set time zone 'Europe/Nowhere'")
    same("create table scratch (at timestamptz, day date)")
    both(load)
    same("select * from scratch order by 1")
    both(lambda one: psycopg.connect(URLS[one is REAL], options="-c timezone=Asia/Tokyo").execute(f"{query}::date").fetchone())


def check_notices():
    notices, duck = [], psycopg.connect(URLS[0], dbname="cluster")
    duck.add_notice_handler(lambda notice: notices.append(notice.message_primary))
    assert [duck.execute("select 7 / 2 as n").fetchone() for _ in range(2)] == [(3.5,)] * 2
    assert len(notices) == 1 and "database postgresql" in notices[0], notices


def check_catalog():
    """The parts of the catalog that DBeaver, Metabase, Grafana, Npgsql 4 and pgAdmin use."""
    for query in [
        "select relname, pg_get_partkeydef(oid) from pg_class where relname = 'goods'",
        "select word from pg_get_keywords() where word <> all('{selected}'::text[]) and word = any('{select}')",
        "select format('%s.', at.attname), (parse_ident('A.\"B\"'))[2] from pg_attribute at where at.attname = 'fresh'",
        "select schemaname from pg_stat_user_tables where relname = 'goods'",
        "select p[n] from string_to_array('a,b', ',') p, generate_series(array_lower(p, 1), 5 / 2) as n, pg_user order by n",
        "select typname, proname from pg_type t join pg_proc p on p.oid = t.typreceive where t.oid in (23, 1007, 1700) order by t.oid",
        "select count(*) from pg_replication_slots, pg_auth_members, pg_trigger, pg_shdescription, pg_stat_gssapi",
        "select set_config(s.name, 'hex', false) from pg_show_all_settings() s where s.name = 'bytea_output'",
    ]:
        both(lambda connection: connection.execute(query).fetchall())


try:
    globals()[f"check_{CHECK}"](*sys.argv[4:])
finally:
    both(lambda connection: connection.execute("drop table if exists scratch").statusmessage)
