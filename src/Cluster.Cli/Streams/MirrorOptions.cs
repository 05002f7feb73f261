using System.CommandLine;
using Cluster.Sql.Protocol;

namespace Cluster.Cli.Streams;

/// <summary>The arguments of <c>cluster mirror</c>, and the statement that they describe.</summary>
internal sealed class MirrorOptions
{
    private readonly Argument<string> _database = new("DATABASE") { Description = "The name of a connection string on the silos." };
    private readonly Argument<string[]> _tables = new("TABLE") { Description = "The tables to copy.", Arity = ArgumentArity.ZeroOrMore };
    private readonly Option<bool> _all = new("--all") { Description = "Copy all tables of the default schema, including later ones." };
    private readonly Option<string[]> _schemas = new("--schema") { Description = "Copy all tables of this schema.", HelpName = "NAME" };
    private readonly Option<bool> _again = new("--again") { Description = "Take a new snapshot of these copies, or of all." };
    private readonly Option<bool> _remove = new("--remove") { Description = "Stop updating these copies. Their rows stay." };
    private readonly Option<string?> _name = new("--name") { Description = "The stream's name. Default: mirror_DATABASE." };

    private readonly Option<string[]> _types = new("--type")
    {
        Description = "Read a column as VARCHAR, or a numeric as DOUBLE or another DECIMAL.",
        HelpName = "TABLE.COLUMN=TYPE",
    };

    private readonly Option<string?> _prefix = new("--prefix")
    {
        Description = "Begin the name of each copy with this text, to keep databases apart.",
        HelpName = "TEXT",
    };

    private readonly Option<string[]> _excluded = new("--exclude")
    {
        Description = "Never copy this table or column. A * stands for any text.",
        HelpName = "TABLE[.COLUMN]",
    };

    private readonly Option<string[]> _included = new("--include")
    {
        Description = "Copy this column although its name suggests a secret. --all and --schema leave such columns out.",
        HelpName = "TABLE.COLUMN",
    };

    private readonly Option<bool> _vectors = new("--deletion-vectors")
    {
        Description = "Mark changed rows instead of rewriting their files. Older Delta Lake readers refuse such copies.",
    };

    private readonly NullableIntegerOption _interval = new(
        "--interval", "SECONDS", min: 1, max: 3600, "The time between commits. Default: 1.");

    public MirrorOptions(Command command)
    {
        command.Add(_database);
        command.Add(_tables);
        Array.ForEach<Option>(
            [_all, _schemas, _excluded, _included, _prefix, _vectors, _interval, _types, _again, _remove, _name], command.Add);
        command.Validators.Add(result =>
        {
            var hasTables = result.GetValue(_tables) is [_, ..];
            var (isRemoval, isRefresh) = (result.GetValue(_remove), result.GetValue(_again));
            var addsMore = Array.Exists<Option>([_all, _schemas, _types], option => result.GetResult(option) is { Implicit: false });
            string[] selected = [.. result.GetValue(_excluded) ?? [], .. result.GetValue(_included) ?? []];
            var takesSchemas = result.GetValue(_all) || result.GetValue(_schemas) is [_, ..];
            var changesSelection = addsMore || selected is not [];
            var hasOnlyNames = hasTables && !isRefresh && !changesSelection;
            if (result.GetValue(_types)?.FirstOrDefault(type => Split(type) is null) is { } wrong)
                result.AddError($"--type '{wrong}' is not valid. Write it as orders.rate=DOUBLE.");
            else if (isRemoval && !hasOnlyNames)
                result.AddError("--remove takes only the names of copies.");
            else if (isRefresh && changesSelection)
                result.AddError("--again takes only the names of copies.");
            else if (!(isRefresh || hasTables || addsMore))
                result.AddError("Name the tables to copy, or use --all.");
            else if (!takesSchemas && Array.Find(selected, name => !NamesColumn(name)) is { } bare)
                result.AddError($"'{bare}' is not valid without --all or --schema. Write a column as TABLE.COLUMN.");
        });
    }

    public string StreamOf(ParseResult arguments) => arguments.GetValue(_name)
        ?? $"mirror_{string.Concat(arguments.GetRequiredValue(_database).Select(one => char.IsAsciiLetterOrDigit(one) ? one : '_'))}";

    public bool Removes(ParseResult arguments) => arguments.GetValue(_remove);

    public bool TakesSchemas(ParseResult arguments) => arguments.GetValue(_all) || arguments.GetValue(_schemas) is [_, ..];

    public static string WithoutSchema(string table) => table.Split('.')[^1].Trim('"');

    /// <summary>The names of the copies that the command line names, perhaps without their prefix.</summary>
    public IEnumerable<string> CopiesOf(ParseResult arguments) => TablesOf(arguments).Select(WithoutSchema);

    /// <param name="arguments">The command line.</param>
    /// <param name="existing">The statement that created the stream, or null if there is no such stream.</param>
    public string StatementOf(ParseResult arguments, string? existing)
    {
        var (database, stream, with) = (arguments.GetRequiredValue(_database), SqlText.Identifier(StreamOf(arguments)), WithOf(arguments));
        if (database.AsSpan().ContainsAny("=:"))
        {
            throw new CommandFailedException(
                ExitCode.Failed, "Set ConnectionStrings:NAME on each silo, and give that NAME as the database.");
        }

        if (existing is not null && !with.TrueForAll(option => existing.Contains(option, StringComparison.OrdinalIgnoreCase)))
        {
            throw new CommandFailedException(
                ExitCode.Failed, $"The stream {stream} has other options. Leave them out, or start another stream with --name.");
        }

        var copies = string.Join(", ", CopiesOf(arguments).Select(SqlText.Identifier));
        if (Removes(arguments) || arguments.GetValue(_again))
            return $"ALTER STREAM {stream} {(Removes(arguments) ? "REMOVE" : "REFRESH")} {copies}";

        var schemas = arguments.GetValue(_schemas) is [_, ..] named ? Array.ConvertAll(named, schema => $"{schema}.*") : null;
        var sources = TablesOf(arguments).Concat(schemas ?? (arguments.GetValue(_all) ? ["*"] : []))
            .Select(table => $"follow_postgres({SqlText.Quoted(database)}, {SqlText.Quoted(table)}{TypesOf(arguments, table)}"
                + $"{ListOf("exclude", arguments.GetValue(_excluded), table)}{ListOf("include", arguments.GetValue(_included), table)})");

        var clause = with is [] ? "" : $"WITH ({string.Join(", ", with)}) ";
        return (existing is null ? $"CREATE STREAM {stream} {clause}MIRROR " : $"ALTER STREAM {stream} ADD ") + string.Join(", ", sources);
    }

    private static bool NamesColumn(string name) => name.Contains('.', StringComparison.Ordinal);

    /// <summary>Only a schema gets the names of tables, which a single table would take for those of its columns.</summary>
    private static string ListOf(string option, string[]? names, string source)
    {
        var own = Array.FindAll(names ?? [], name => source.EndsWith('*') || NamesColumn(name));
        return own is [] ? "" : $", {option} = [{string.Join(", ", own.Select(SqlText.Quoted))}]";
    }

    private static (string Table, string Column, string Type)? Split(string text) =>
        text.Split('=') is [var name, [_, ..] type] && name.LastIndexOf('.') is > 0 and var dot
            ? (name[..dot], name[(dot + 1)..], type)
            : null;

    private IEnumerable<(string Table, string Column, string Type)> Types(ParseResult arguments) =>
        (arguments.GetValue(_types) ?? []).Select(type => Split(type)!.Value);

    private IEnumerable<string> TablesOf(ParseResult arguments) =>
        (arguments.GetValue(_tables) ?? []).Union(Types(arguments).Select(type => type.Table));

    private string TypesOf(ParseResult arguments, string table)
    {
        var types = Types(arguments).Where(type => type.Table == table)
            .Select(type => $"{SqlText.Identifier(type.Column)}: {SqlText.Quoted(type.Type)}");
        return types.Any() ? $", types = {{{string.Join(", ", types)}}}" : "";
    }

    private List<string> WithOf(ParseResult arguments)
    {
        var options = new List<string>();
        if (arguments.GetValue(_vectors))
            options.Add("deletion_vectors = true");

        if (arguments.GetValue(_interval) is { } seconds)
            options.Add($"interval = {seconds} SECONDS");

        if (arguments.GetValue(_prefix) is { } prefix)
            options.Add($"prefix = {SqlText.Quoted(prefix)}");

        return options;
    }
}
