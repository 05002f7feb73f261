namespace Cluster.Query;

/// <summary>The functions that a query may call. Some DuckDB functions change a setting, write a file or run a string as SQL.</summary>
internal static class AllowedFunctions
{
    /// <summary>Runs the query in its argument, which <see cref="Statement"/> checks like any other.</summary>
    public const string Query = "query";

    /// <summary>Table functions and table macros that only read. <c>query_table</c> and <c>histogram</c> quote their names.</summary>
    private static readonly HashSet<string> Tables = new(
        """
        read_csv read_csv_auto sniff_csv read_json read_json_auto read_ndjson read_ndjson_auto read_json_objects read_json_objects_auto
        read_ndjson_objects read_parquet parquet_scan read_text read_blob read_duckdb glob
        parquet_metadata parquet_file_metadata parquet_full_metadata parquet_kv_metadata parquet_schema parquet_bloom_probe
        range generate_series unnest repeat repeat_row json_each json_tree summary histogram histogram_values query query_table
        test_all_types test_vector_types icu_calendar_names pg_timezone_names sql_auto_complete check_peg_parser which_secret
        duckdb_approx_database_count duckdb_columns duckdb_connection_count duckdb_constraints duckdb_coordinate_systems duckdb_databases
        duckdb_dependencies duckdb_extensions duckdb_external_file_cache duckdb_functions duckdb_indexes duckdb_keywords
        duckdb_log_contexts duckdb_logs duckdb_logs_parsed duckdb_memory duckdb_optimizers duckdb_prepared_statements
        duckdb_profiling_settings duckdb_schemas duckdb_secret_types duckdb_secrets duckdb_sequences duckdb_settings duckdb_table_sample
        duckdb_tables duckdb_temporary_files duckdb_types duckdb_variables duckdb_views
        pragma_collations pragma_database_size pragma_metadata_info pragma_platform pragma_show pragma_storage_info pragma_table_info
        pragma_user_agent pragma_version
        """.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries),
        StringComparer.OrdinalIgnoreCase);

    /// <summary>Scalar functions with lasting effects. Making a plan binds a statement, and some statements act when bound.</summary>
    private static readonly HashSet<string> Changing =
        new(StringComparer.OrdinalIgnoreCase)
        {
            "json_serialize_plan", "write_log", "nextval", PackedWriter.Function, ComparisonProbe.Function,
        };

    /// <exception cref="QueryException">A query may not have this function in its FROM.</exception>
    public static void CheckTable(string name)
    {
        if (name is "follow" or "follow_kafka" or "follow_pushed" or "follow_table" or "tumble" or "hop")
        {
            throw new QueryException($"{name} works only in a stream. Put CREATE STREAM name [INTO sink] AS before the SELECT, "
                + "and read the result with SELECT * FROM name.");
        }

        if (!Tables.Contains(name))
        {
            throw new QueryException($"{name} is not a table function that only reads, and only queries are answered. "
                + "Name a file, as in FROM 'sales.csv', or use read_csv, read_json or read_parquet.");
        }
    }

    /// <exception cref="QueryException">A query may not call this function.</exception>
    public static void CheckScalar(string name)
    {
        if (Changing.Contains(name))
            throw new QueryException($"{name} can change something, and only queries are answered.");
    }
}
