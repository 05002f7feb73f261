-- PostgreSQL's functions and operators that have an equivalent in DuckDB's SQL. An entry reads: names (arguments) result = expression;
--   a|b        one entry for each of the types
--   'pattern'  a string constant that matches
--   any        any type; all such arguments, and the elements of any[], get their common type
--   @1, @2     an argument, or as the result its type. @0 is the name
--   @{x}       the parentheses of an aggregate or window function around x, with its DISTINCT, ORDER BY, FILTER and OVER
--   CODE       Functions.cs builds the expression. It is NULL if an argument is. CODE{} is an aggregate
--   REFUSED    PostgreSQL has it, so that no other entry may be chosen in its place
-- Arithmetic on numbers, comparisons and patterns are in Operators.cs. Functions.cs has coalesce, concat, format, unnest and a few more.
-- Entries compute in UTC. LocalTimes.cs replaces those that depend on the time zone of the session.

+ - (int2|int4|int8|numeric|float4|float8) @1 = @0 @1;
- (interval) @1 = - @1;
~ (int2|int4|int8) @1 = ~ @1;
& | (int2, int2) @1 = @1 @0 @2;
& | (int4, int4) @1 = @1 @0 @2;
& | (int8, int8) @1 = @1 @0 @2;
abs (int2|int4|int8|numeric|float4|float8) @1 = abs(@1);
sign ceil ceiling floor (numeric) numeric = @0(@1);
sign ceil ceiling floor trunc sqrt ln log log10 sin cos tan asin acos atan cbrt (float8) float8 = @0(@1);
round (float8) float8 = CASE WHEN abs(@1 - trunc(@1)) = 0.5 THEN 2 * round(@1 / 2) ELSE round(@1) END;
exp (float8) float8 = CASE WHEN abs(@1) > 708 THEN error('Out of Range Error: the result of exp is too large or small') ELSE exp(@1) END;
^ power pow (float8, float8) float8 =
  CASE WHEN NOT isfinite(pow(@1, @2)) THEN error('Out of Range Error: a power is not a finite number') ELSE pow(@1, @2) END;
sqrt ln log log10 exp (numeric) numeric = REFUSED;
^ power pow (numeric, numeric) numeric = REFUSED;
atan2 (float8, float8) float8 = atan2(@1, @2);
pi random () float8 = @0();

length char_length character_length (text) int4 = length(@1);
octet_length (text) int4 = strlen(@1);
length octet_length (bytea) int4 = octet_length(@1);
ascii (text) int4 = ascii(@1);
lower md5 (text) text = @0(@1);
upper (text) text = replace(upper(replace(@1, 'ß', chr(0))), chr(0), 'ß');
btrim (text) text = trim(@1, ' ');
btrim (text, text) text = trim(@1, @2);
ltrim rtrim (text) text = @0(@1, ' ');
ltrim rtrim (text, text) text = @0(@1, @2);
left right repeat (text, int4) text = @0(@1, @2);
lpad rpad (text, int4) text = @0(@1, @2, ' ');
lpad rpad (text, int4, text) text = @0(@1, @2, @3);
replace translate (text, text, text) text = @0(@1, @2, @3);
strpos position (text, text) int4 = strpos(@1, @2);
starts_with (text, text) bool = starts_with(@1, @2);
substr substring (text, int4) text = substr(@1, CASE WHEN @2 < 1 THEN 1 ELSE @2 END);
substr substring (text, int4, int4) text = CASE
  WHEN @3 < 0 THEN error('A substring cannot have a negative length.')
  WHEN @2 < 1 AND @3 >= 0 THEN left(@1, greatest(0, @2 + @3 - 1)) ELSE substr(@1, @2, @3) END;
substring (text, text) text = CODE;
substring (text, text, text) text = REFUSED;
split_part (text, '.+', int4) text =
  CASE WHEN @3 = 0 THEN error('split_part counts from 1.') WHEN @1 || @2 || @3 IS NOT NULL THEN split_part(@1, @2, @3) END;
initcap (text) text = CODE;
chr (int4) text = CASE WHEN @1 = 0 THEN error('A text cannot have the character 0.') ELSE chr(@1) END;
to_char (int4|int8|numeric|float4|float8, text) text = CODE;
regexp_like (text, text) bool = CODE;
regexp_like (text, text, '(?-i)i*') bool = CODE;
regexp_count (text, text) int4 = CODE;
regexp_substr (text, text) text = CODE;
regexp_match regexp_split_to_array (text, text) text[] = CODE;
regexp_match regexp_split_to_array (text, text, '(?-i)i*') text[] = CODE;
regexp_replace (text, text, text) text = CODE;
regexp_replace (text, text, text, '(?-i)[gi]*') text = CODE;

+ - (date, int4) date = @1 @0 @2;
+ (int4, date) date = @1 + @2;
- (date, date) int4 = @1 - @2;
+ (date, time) timestamp = @1 + @2;
+ - (date, interval) timestamp = @1::TIMESTAMP @0 @2;
+ - (timestamp|timestamptz, interval) @1 = @1::TIMESTAMP @0 @2;
+ (interval, timestamp|timestamptz) @2 = @2::TIMESTAMP + @1;
+ (interval, date) timestamp = @2::TIMESTAMP + @1;
+ - (interval|time, interval) @1 = @1 @0 @2;
- (time, time) interval = to_microseconds(epoch_us(@1) - epoch_us(@2));
- (timestamp, timestamp) interval = @1 - @2;
- (timestamptz, timestamptz) interval = @1::TIMESTAMP - @2::TIMESTAMP;
* (interval, float8) interval = @1 * @2;
* (float8, interval) interval = @1 * @2;
/ (interval, float8) interval = CASE WHEN @2 = 0 AND @1 IS NOT NULL THEN error('division by zero') ELSE @1 / @2 END;
make_interval (int4, int4, int4, int4, int4, int4, float8) interval =
  to_years(@1) + to_months(@2) + to_weeks(@3) + to_days(@4) + to_hours(@5) + to_minutes(@6) + to_microseconds(CAST(@7 * 1e6 AS BIGINT));
age (timestamp, timestamp) interval = age(@1, @2);
age (timestamptz, timestamptz) interval = age(@1::TIMESTAMP, @2::TIMESTAMP);
age (timestamp|timestamptz) interval = age(now()::DATE::TIMESTAMP, @1::TIMESTAMP);
date_bin (interval, timestamp, timestamp) timestamp = CASE
  WHEN year(@1) <> 0 OR month(@1) <> 0 THEN error('date_bin is not supported for months or years. Use date_trunc.')
  WHEN epoch_us(@1) <= 0 THEN error('date_bin needs a positive interval.') WHEN isinf(@2) THEN @2::TIMESTAMP
  ELSE make_timestamp(epoch_us(@2) - ((epoch_us(@2) - epoch_us(@3)) % epoch_us(@1) + epoch_us(@1)) % epoch_us(@1)) END;
date_bin (interval, timestamptz, timestamptz) timestamptz = CASE
  WHEN year(@1) <> 0 OR month(@1) <> 0 THEN error('date_bin is not supported for months or years. Use date_trunc.')
  WHEN epoch_us(@1) <= 0 THEN error('date_bin needs a positive interval.') WHEN isinf(@2) THEN @2::TIMESTAMP
  ELSE make_timestamp(epoch_us(@2) - ((epoch_us(@2) - epoch_us(@3)) % epoch_us(@1) + epoch_us(@1)) % epoch_us(@1)) END;
now current_timestamp transaction_timestamp () timestamptz = now();
statement_timestamp () timestamptz = get_current_timestamp();
localtimestamp () timestamp = now();
current_date () date = now();
date (date|timestamp|timestamptz) date = @1;
make_date (int4, int4, int4) date = CASE WHEN @1 < 1 THEN error('make_date needs a year from 1.') ELSE make_date(@1, @2, @3) END;
to_timestamp (float8) timestamptz = to_timestamp(@1);
to_timestamp (text, text) timestamptz = CODE;
to_date (text, text) date = CODE;
to_char (timestamp|timestamptz|time|interval, text) text = CODE;
timezone ('utc|(africa|america|asia|atlantic|australia|europe|indian|pacific)/.+', timestamptz) timestamp = timezone(@1, @2);
timezone ('utc|(africa|america|asia|atlantic|australia|europe|indian|pacific)/.+', timestamp) timestamptz = timezone(@1, @2);
date_trunc ('year|quarter|month|week|day|hour|minute|second', timestamp|timestamptz) @2 = date_trunc(@1, @2::TIMESTAMP);
date_trunc ('year|quarter|month|week|day|hour|minute|second', timestamptz, 'utc') @2 = timezone(@3, date_trunc(@1, @2::TIMESTAMP));
extract ('year|isoyear|quarter|month|week|day|dow|isodow|doy|epoch', date) numeric = date_part(@1, @2);
extract ('hour|minute|second', date) numeric = REFUSED;
extract ('year|isoyear|quarter|month|week|day|dow|isodow|doy|hour|minute', timestamp|timestamptz) numeric = date_part(@1, @2::TIMESTAMP);
extract ('year|month|day|hour|minute', interval|time) numeric = date_part(@1, @2);
extract ('second', timestamp|timestamptz|interval|time) numeric(6) = microsecond(@2) * 0.000001;
extract ('epoch', timestamp|timestamptz|time) numeric(6) = epoch_us(@2) * 0.000001;
extract ('epoch', interval) numeric(6) = epoch_us(@2) * 0.000001 + year(@2) * 453600;

cardinality (any[]) int4 = len(@1);
array_length (any[], int4) int4 = CASE WHEN @2 = 1 THEN nullif(len(@1), 0) END;
array_position (any[], any) int4 = list_position(@1, @2);
string_to_array (text, '.+') text[] =
  CASE WHEN @1 = '' THEN [] WHEN @2 IS NULL THEN string_split(@1, '') ELSE string_split(@1, @2) END;
array_to_string (any[], '.*') text =
  CASE WHEN @1 IS NOT NULL AND @2 IS NOT NULL THEN coalesce(array_to_string(@1, concat(@2)), '') END;

count () int8 = count@{*};
count (any) int8 = count@{@1};
sum (int2|int4) int8 = sum@{@1};
sum (int8) numeric = sum@{@1};
sum (numeric|float4|float8) @1 = sum@{@1};
sum (interval) @1 = to_months(sum@{12 * year(@1) + month(@1)}::INTEGER) + to_days(sum@{day(@1)}::INTEGER)
  + to_microseconds(sum@{60000000 * (60 * hour(@1) + minute(@1)) + microsecond(@1)}::BIGINT);
avg stddev stddev_samp variance var_samp (float4|float8) float8 = @0@{@1};
-- DuckDB gives 0 for a single value. The product is NaN if that value is not finite.
stddev_pop var_pop (float4|float8) float8 = @0@{@1} + 0 * max@{abs(@1)};
stddev stddev_samp stddev_pop variance var_samp var_pop (int2|int4|int8|numeric) numeric = CODE{};
-- DuckDB gives NaN if a column is constant.
corr (float8, float8) float8 = CASE WHEN regr_sxx@{@1, @2} <> 0 AND regr_syy@{@1, @2} <> 0 THEN corr@{@1, @2} END;
covar_pop covar_samp (float8, float8) float8 = @0@{@1, @2};
-- The last argument of these is the value in WITHIN GROUP.
percentile_cont (float8, float8|interval) @2 = CODE{};
percentile_disc (float8, int2|int4|int8|numeric|float4|float8|text|bool|date|time|timestamp|timestamptz|interval) @2 = CODE{};
mode (int2|int4|int8|numeric|text|bool|date|time|timestamp|timestamptz) @1 = mode@{@1};
-- DuckDB counts each NaN as another value.
mode (float4|float8) @1 = mode@{CASE WHEN isnan(@1) THEN 'nan' WHEN @1 = 0 THEN '0' ELSE @1::VARCHAR END};
min max (int2|int4|int8|numeric|float4|float8|text|date|time|timestamp|timestamptz) @1 = @0@{@1};
min max (interval) @1 = arg_@0@{@1, epoch_us(@1)};
bool_and every (bool) bool = bool_and@{@1};
bool_or (bool) bool = bool_or@{@1};
string_agg (text, '.*') text = string_agg@{@1, concat(@2)};
array_agg (int2|int4|int8|numeric|float4|float8|text|bool|date|time|timestamp|timestamptz|uuid) @1[] = list@{@1};
row_number rank dense_rank () int8 = @0@{};
percent_rank cume_dist () float8 = @0@{};
ntile (int4) int4 = ntile@{@1};
lag lead first_value last_value (any) @1 = @0@{@1};
lag lead (any, int4) @1 = CASE WHEN @2 IS NOT NULL THEN @0@{@1, @2} END;
lag lead (any, int4, any) @1 = CASE WHEN @2 IS NOT NULL THEN @0@{@1, @2, @3} END;
