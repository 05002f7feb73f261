using System.CommandLine.Parsing;
using System.Globalization;

namespace Cluster.Cli;

/// <summary>Parses integers within a range, with error messages that name no .NET type.</summary>
internal static class IntegerParser
{
    /// <summary>A parser for an argument or an option called <paramref name="name"/>.</summary>
    public static Func<ArgumentResult, int> InRange(string name, int least, int greatest) =>
        result => Parse(result, name, least, greatest) ?? 0;

    /// <summary>A parser for an optional integer.</summary>
    public static Func<ArgumentResult, int?> OptionalInRange(string name, int least, int greatest) =>
        result => Parse(result, name, least, greatest);

    private static int? Parse(ArgumentResult result, string name, int least, int greatest)
    {
        var text = result.Tokens[0].Value;
        if (int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= least
            && number <= greatest)
        {
            return number;
        }

        result.AddError($"{name} {text} is not an integer from {least} to {greatest}.");
        return null;
    }
}
