using System.Text.Json.Nodes;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>
/// The functions that a split query may call. DuckDB's catalog is unreliable for this: it marks <c>current_localtimestamp</c> and
/// <c>current_setting</c> as consistent, and does not classify macros.
/// </summary>
internal static class SafeFunctions
{
    /// <summary>An aggregate that only streams can merge.</summary>
    public const string ApproximateCount = "approx_count_distinct";

    /// <summary>Scalar functions that are deterministic across silos and over time.</summary>
    public static readonly IReadOnlySet<string> Scalars = Words("""
        + - * / // % ** ^ & | ~ << >> @ || ^@ && @> <@ <-> <=> ->> !__postfix ~~ !~~ ~~* !~~* ~~~
        abs acos acosh add asin asinh atan atan2 atanh bit_count cbrt ceil ceiling cos cosh cot degrees divide even exp factorial fdiv floor
        fmod gamma gcd greatest isfinite isinf isnan lcm least lgamma ln log log10 log2 mod multiply nextafter nullif pi pow power radians
        round round_even roundbankers sign signbit sin sinh sqrt subtract tan tanh trunc xor pg_compute pg_json error
        ascii bar base64 bin bit_length char_length character_length chr concat concat_ws contains damerau_levenshtein decode encode
        ends_with format format_bytes from_base64 from_hex hamming hash hex ilike_escape instr jaccard jaro_similarity
        jaro_winkler_similarity lcase left left_grapheme len length length_grapheme levenshtein like_escape lower lpad ltrim md5 md5_number
        nfc_normalize not_ilike_escape not_like_escape octet_length ord parse_dirname parse_dirpath parse_filename parse_path position
        prefix printf regexp_escape regexp_extract regexp_extract_all regexp_full_match regexp_matches regexp_replace regexp_split_to_array
        repeat replace reverse right right_grapheme rpad rtrim sha1 sha256 split split_part starts_with str_split str_split_regex
        string_split string_split_regex string_to_array strip_accents strlen strpos substr substring suffix to_base to_base64 to_hex
        translate trim ucase unhex unicode upper url_decode url_encode
        century date_add date_diff date_part date_sub date_trunc datediff datepart datesub datetrunc day dayname dayofmonth dayofweek
        dayofyear days_in_month decade epoch epoch_ms epoch_ns epoch_us era hour isodow isoyear julian last_day make_date make_time
        make_timestamp make_timestamp_ms make_timestamp_ns make_timestamptz microsecond millennium millisecond minute month monthname
        nanosecond quarter second strftime strptime time_bucket timezone to_centuries to_days to_decades to_hours to_microseconds
        to_millennia to_milliseconds to_minutes to_months to_quarters to_seconds to_timestamp to_weeks to_years try_strptime week weekday
        weekofyear year yearweek
        array_cat array_concat array_contains array_cosine_distance array_cosine_similarity array_distance array_extract array_has
        array_inner_product array_length array_position array_slice array_to_string array_value flatten generate_series list_append
        list_apply list_avg list_cat list_concat list_contains list_cosine_distance list_cosine_similarity list_count list_distance
        list_distinct list_dot_product list_element list_extract list_filter list_has list_has_all list_has_any list_inner_product
        list_intersect list_max list_min list_position list_prepend list_reduce list_reverse list_reverse_sort list_slice list_sort
        list_sum list_transform list_unique list_value list_zip range unnest
        cardinality element_at map map_contains map_entries map_extract map_from_entries map_keys map_values row struct_extract
        struct_insert struct_pack
        from_json json json_array json_array_length json_contains json_exists json_extract json_extract_path json_extract_path_text
        json_extract_string json_keys json_object json_transform json_type json_valid json_value to_json
        """);

    /// <summary>Aggregates whose value does not depend on the order of the rows.</summary>
    public static readonly IReadOnlySet<string> Unordered = Words("""
        count count_star count_if countif sum avg mean min max bool_and bool_or bit_and bit_or bit_xor median quantile quantile_cont
        quantile_disc mad stddev stddev_samp stddev_pop variance var_samp var_pop
        """);

    /// <summary>Aggregates that are deterministic if the query specifies their input order.</summary>
    public static readonly IReadOnlySet<string> Ordered =
        Words("list array_agg string_agg group_concat listagg first last any_value arbitrary");

    /// <summary>Aggregates that take a value from the row with the lowest or highest key. Of rows that tie, they take any.</summary>
    public static readonly IReadOnlySet<string> Picking = Words("arg_min argmin min_by arg_max argmax max_by");

    /// <summary>Table functions that give the same rows on each silo.</summary>
    public static readonly IReadOnlySet<string> Tables = Words("""
        read_csv read_csv_auto read_json read_json_auto read_ndjson read_ndjson_auto read_parquet parquet_scan range generate_series unnest
        """);

    /// <summary>Reader options that write nothing, and add no column that would differ between a part and the whole.</summary>
    public static readonly IReadOnlySet<string> Options = Words("""
        hive_partitioning hive_types hive_types_autocast union_by_name binary_as_string compression encoding auto_detect sample_size columns
        dateformat date_format timestampformat timestamp_format ignore_errors
        delim sep quote escape comment new_line skip header names column_names types dtypes column_types all_varchar auto_type_candidates
        normalize_names decimal_separator thousands nullstr allow_quoted_nulls force_not_null null_padding strict_mode max_line_size
        format records maximum_depth maximum_object_size maximum_sample_files field_appearance_threshold map_inference_threshold
        """);

    public static bool IsAggregate(JsonObject node) =>
        node.Class() == "FUNCTION" && node.Text("function_name") is { } name && IsAggregate(name);

    public static bool IsAggregate(string function) =>
        Unordered.Contains(function) || Ordered.Contains(function) || Picking.Contains(function) || function == ApproximateCount;

    public static bool IsSameInAnyOrder(string aggregate) => Unordered.Contains(aggregate);

    private static HashSet<string> Words(string text) =>
        new(text.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries), StringComparer.OrdinalIgnoreCase);
}
