using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Cluster.Cli.Up;

/// <summary>Declares the AppHost's options for <c>--help</c> and completion. Other options are passed through unchanged.</summary>
internal sealed class UpArguments
{
    private static readonly Func<ArgumentResult, int?> Number = IntegerParser.OptionalInRange("--silos", 1, 32);

    private readonly Option<string?> _silos = new("--silos")
    {
        Description = "How many silos to start. Default: 3. A range such as 3..6 scales with the load.",
        HelpName = "N",

        // The AppHost validates ranges itself.
        CustomParser = silos => silos.Tokens[0].Value is var text && text.Contains("..", StringComparison.Ordinal)
            ? text
            : Number(silos)?.ToString(CultureInfo.InvariantCulture),
    };

    private readonly Option<int?> _port = new("--port")
    {
        Description = "The dashboard's port. Default: a free one.",
        HelpName = "PORT",
        CustomParser = IntegerParser.OptionalInRange("--port", 1, 65_535),
    };

    private readonly Option<int?> _sqlPort = new("--sql-port")
    {
        Description = "The port for PostgreSQL clients such as psql. Default: off.",
        HelpName = "PORT",
        CustomParser = IntegerParser.OptionalInRange("--sql-port", 1, 65_535),
    };

    private readonly Option<bool> _noTour = new("--no-tour") { Description = "Do not start the tour." };

    private readonly Option<bool> _embedded = new("--embedded")
    {
        Description = "Store everything in one SQLite file, even if Redis or PostgreSQL is installed.",
    };

    public void AddTo(Command command)
    {
        command.Add(_silos);
        command.Add(_port);
        command.Add(_sqlPort);
        command.Add(_noTour);
        command.Add(_embedded);
        command.TreatUnmatchedTokensAsErrors = false;
    }

    /// <summary>The AppHost's command line.</summary>
    public IReadOnlyList<string> Of(ParseResult arguments, string? data)
    {
        var line = new List<string>();
        Add("--silos", arguments.GetValue(_silos));
        Add("--port", arguments.GetValue(_port)?.ToString());
        Add("--sql-port", arguments.GetValue(_sqlPort)?.ToString());
        Add("--data", data);
        line.AddRange(arguments.GetValue(_noTour) ? ["--no-tour"] : []);
        line.AddRange(arguments.GetValue(_embedded) ? ["--embedded"] : []);
        line.AddRange(arguments.UnmatchedTokens);
        return line;

        void Add(string name, string? value)
        {
            if (value is not null)
            {
                line.Add(name);
                line.Add(value);
            }
        }
    }
}
