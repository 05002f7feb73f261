using System.CommandLine;
using System.Globalization;

namespace Cluster.Cli.Up;

/// <summary>Declares the AppHost's options for <c>--help</c> and completion. Other options are passed through unchanged.</summary>
internal sealed class UpArguments
{
    private readonly Option<string?> _silos = new("--silos")
    {
        Description = "How many silos to start. Default: 3. A range such as 3..6 scales with the load.",
        HelpName = "N",

        // The AppHost validates ranges itself.
        CustomParser = silos => silos.Tokens[0].Value is var text && text.Contains("..", StringComparison.Ordinal)
            ? text
            : IntegerOption.Parse(silos, "--silos", 1, 32)?.ToString(CultureInfo.InvariantCulture),
    };

    private readonly NullableIntegerOption _port = new(
        "--port", "PORT", min: 1, max: 65_535, "The dashboard's port. Default: a free one.");

    private readonly NullableIntegerOption _sqlPort = new(
        "--sql-port", "PORT", min: 1, max: 65_535, "The port for PostgreSQL clients such as psql. Default: off.");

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
