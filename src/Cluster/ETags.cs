using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Cluster;

/// <summary>Names the facts on which an operator decides, so that an action can be refused once they have changed.</summary>
internal static class ETags
{
    /// <summary>The tag of a file or a model that does not exist.</summary>
    public const string Absent = "none";

    /// <summary>Leave out counters and ages, or no tag would last until the operator has confirmed.</summary>
    public static string Of(params object?[] facts)
    {
        var text = string.Join('\0', facts.Select(fact => Convert.ToString(fact, CultureInfo.InvariantCulture)));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 8);
    }

    /// <summary>As in HTTP, <paramref name="ifMatch"/> may list several tags, and one must match.</summary>
    public static bool Differs(string? ifMatch, string? current) => ifMatch is not null && !ifMatch.Split(',').Contains(current ?? Absent);

    public static StateChangedException Changed(string subject) =>
        new($"The {subject} has changed since you saw it, so nothing was done. Check its present state, and decide again.");

    /// <exception cref="StateChangedException">A tag is given, and it is not the current one.</exception>
    public static void Check(string? ifMatch, string? current, string subject)
    {
        if (Differs(ifMatch, current))
            throw Changed(subject);
    }
}
