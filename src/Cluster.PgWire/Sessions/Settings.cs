using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>The settings of a session. A value is accepted only if the server honors it.</summary>
internal sealed partial class Settings
{
    private const int MaxValueLength = 256;
    private const string Boolean = "on|off|true|false";
    private const string Isolation = "read (un)?committed";
    private const string ZoneAdvice = $"For another zone, connect to the database {Translator.Database}, or use AT TIME ZONE.";
    private const string Repeatable = "repeatable read";

    private static readonly Dictionary<string, Setting> Known = new Setting[]
    {
        new("application_name", "", ".*", IsReported: true, Advice: $"a line of at most {MaxValueLength} characters"),
        new("bytea_output", "hex"),
        new("client_encoding", "UTF8", "'?(utf-?8|unicode|sql_ascii)'?", IsReported: true),
        new("client_min_messages", "notice", "debug[1-5]?|log|notice|warning|error", Advice: "notice, warning or error"),
        new("DateStyle", "ISO, MDY", "iso(, ?(mdy|ymd))?", IsReported: true),
        new("default_table_access_method", "delta"),
        new("default_transaction_isolation", "read committed", Isolation),
        new("default_transaction_read_only", "off", Boolean, IsReported: true, Advice: "on or off"),
        new("extra_float_digits", "1", "[123]"),
        new("in_hot_standby", "off", IsReported: true),
        new("integer_datetimes", "on", IsReported: true),
        new("IntervalStyle", "postgres", IsReported: true),
        new("is_superuser", "off", IsReported: true),
        new("jit", "off"),
        new("lc_collate", "C"),
        new("lc_ctype", "C.UTF-8"),
        new("max_identifier_length", "63"),
        new("max_index_keys", "32"),
        new("search_path", "public", """pg_catalog|("?(\$user|pg_catalog)"?, ?)*"?public"?(, ?"?(\$user|pg_catalog|public)"?)*"""),
        new("server_encoding", "UTF8", IsReported: true),
        new("server_version", "14.0", IsReported: true),
        new("server_version_num", "140000"),
        new("standard_conforming_strings", "on", IsReported: true),
        new("statement_timeout", "0", "[0-9]{1,9}( ?ms)?|[0-9]{1,4} ?(s|min)|[0-9]{1,2} ?h", Advice: "a time such as 500ms, 30s or 5min"),
        new("TimeZone", "UTC", ".*", IsReported: true, Advice: "a name such as Europe/Berlin"),
        new("transaction_isolation", "read committed", $"{Isolation}|{Repeatable}", Advice: $"read committed or {Repeatable}"),
        new("transaction_read_only", "off", Boolean, Advice: "on or off"),
    }.ToDictionary(setting => setting.Name, StringComparer.OrdinalIgnoreCase);

    private readonly Dictionary<string, string> _reported = [];
    private readonly ImmutableDictionary<string, string> _initial;
    private readonly bool _isPostgres;
    private readonly Func<string, TimeZoneInfo?> _findZone;

    /// <summary>Applies the parameters of a startup message.</summary>
    public Settings(IReadOnlyDictionary<string, string> startup, Action<string> warn, Func<string, TimeZoneInfo?> findZone)
    {
        _findZone = findZone;
        _isPostgres = startup.GetValueOrDefault("database") == Translator.Database;
        _initial = Known.Values.ToImmutableDictionary(setting => setting.Name, setting => setting.Default);
        ResetAll();
        var options = Option().Matches(startup.GetValueOrDefault("options", "")).Select(option =>
            KeyValuePair.Create(option.Groups[1].Value, option.Groups[2].Value.Replace("\\ ", " ", StringComparison.Ordinal)));
        foreach (var (name, value) in startup.Where(given => given.Key is not ("user" or "database" or "options")).Concat(options))
        {
            // JDBC always sends the zone of its machine, so a refusal would lock it out. Unlike Npgsql, it also sends DateStyle.
            var isJdbcZone = name == "TimeZone" && startup.ContainsKey("DateStyle");
            if (isJdbcZone && !_isPostgres && SessionZone.Parse(value, findZone) is not null)
                warn($"The session's time zone is UTC, not {value}. {ZoneAdvice}");
            else
                Set(name, value, isLocal: false);
        }

        _initial = Values.Lasting;
    }

    /// <summary>The values in force, and those that outlast the transaction. A rollback restores both.</summary>
    public (ImmutableDictionary<string, string> Current, ImmutableDictionary<string, string> Lasting) Values { get; set; }

    public bool IsReadOnly => this["default_transaction_read_only"] == "on";

    public bool IsRepeatable => this["transaction_isolation"] == Repeatable;

    /// <summary>The session's time zone, or null for UTC.</summary>
    public SessionZone? Zone => SessionZone.Parse(this["TimeZone"], _findZone);

    public TimeSpan StatementTimeout
    {
        get
        {
            var text = this["statement_timeout"];
            var digits = text.Count(char.IsAsciiDigit);
            var unit = text[digits..].Trim() switch { "s" => 1000, "min" => 60_000, "h" => 3_600_000, _ => 1 };
            var count = long.Parse(text.AsSpan(0, digits), CultureInfo.InvariantCulture);
            return count == 0 ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(count * unit);
        }
    }

    public string this[string name] => name == "transaction_read_only" && IsReadOnly ? "on" : Values.Current[name];

    /// <summary>Returns a setting's name in its usual case, or null if there is no such setting.</summary>
    public static string? NameOf(string name) => Known.GetValueOrDefault(name)?.Name;

    /// <summary>Changes a setting. A null value restores the session's initial value.</summary>
    public void Set(string name, string? value, bool isLocal)
    {
        var setting = Find(name);
        value ??= _initial[setting.Name];
        if (!setting.Accepts(value))
        {
            throw new PgException(
                SqlState.NotSupported, $"'{value}' is not supported for {setting.Name}. Use {setting.Advice ?? setting.Default}.");
        }

        if (setting.Name == "transaction_read_only" && !isLocal)
            throw new PgException(SqlState.NotSupported, "Use SET TRANSACTION, or set default_transaction_read_only for the session.");

        if (value.Equals(Repeatable, StringComparison.OrdinalIgnoreCase) && setting.Name == "transaction_isolation")
            CheckRepeatable(isLocal);

        value = setting.Advice is null ? setting.Default
            : setting.Name == "application_name" ? value
            : setting.Name == "TimeZone" ? NameOfZone(value)
            : value.ToLowerInvariant() switch { "true" => "on", "false" => "off", var other => other };
        Values = (Values.Current.SetItem(setting.Name, value), isLocal ? Values.Lasting : Values.Lasting.SetItem(setting.Name, value));
    }

    public void ResetAll() => Values = (_initial, _initial);

    /// <summary>Sends a ParameterStatus message for each reported setting that has changed.</summary>
    public void Report(MessageWriter writer)
    {
        foreach (var (name, value) in Values.Current)
        {
            if (Known[name].IsReported && _reported.GetValueOrDefault(name) != value)
                writer.Begin('S').String(name).String(_reported[name] = value).End();
        }
    }

    /// <summary>Only a translation names all its sources, so that files can be refused.</summary>
    private void CheckRepeatable(bool isLocal)
    {
        if (!isLocal || !_isPostgres)
        {
            throw new PgException(
                SqlState.NotSupported, $"Ask for REPEATABLE READ with BEGIN or SET TRANSACTION, in the database {Translator.Database}.");
        }
    }

    /// <summary>Only a translation can apply a zone.</summary>
    private string NameOfZone(string value) => SessionZone.Parse(value, _findZone) is not { } zone ? "UTC"
        : _isPostgres ? zone.Name
        : throw new PgException(SqlState.NotSupported, $"DuckDB's SQL runs in UTC. {ZoneAdvice}");

    private static Setting Find(string name) => Known.GetValueOrDefault(name)
        ?? throw new PgException(SqlState.UnknownSetting, $"The setting {name} is not supported. SHOW ALL lists the settings.");

    [GeneratedRegex(@"(?:-c\s*|--)?([^\s=]+)=?((?:\\ |\S)*)")]
    private static partial Regex Option();

    /// <summary>A setting without advice has one value, and its pattern matches the equivalent ones.</summary>
    private sealed record Setting(string Name, string Default, string? Pattern = null, bool IsReported = false, string? Advice = null)
    {
        public bool Accepts(string value) =>
            value.Length <= MaxValueLength
            && Regex.IsMatch(value, $@"(?i)^({Pattern ?? Regex.Escape(Default)})\z", RegexOptions.CultureInvariant);
    }
}
