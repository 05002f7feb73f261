using System.Globalization;
using System.Text;

namespace Cluster.Shared;

/// <summary>Replaces SQL's clock functions by a constant, because PostgreSQL gives a whole transaction one time.</summary>
internal static class FixedClock
{
    /// <summary>Replaces each call of a function without arguments by a time.</summary>
    public static string Replace(string sql, string function, DateTimeOffset time)
    {
        var tokens = SqlToken.Read(sql.Contains(function, StringComparison.OrdinalIgnoreCase) ? sql : "").ToList();
        var text = time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.ffffff", CultureInfo.InvariantCulture);
        var (edited, copied) = (new StringBuilder(), 0);
        for (var at = 0; at + 2 < tokens.Count; at++)
        {
            var isCall = tokens[at].Is(function) && tokens[at + 1].Is("(") && tokens[at + 2].Is(")");
            if (isCall)
            {
                edited.Append(sql.AsSpan(copied..tokens[at].Start)).Append("CAST('").Append(text).Append("+00' AS TIMESTAMPTZ)");
                copied = tokens[at + 2].End;
            }
        }

        return copied == 0 ? sql : edited.Append(sql.AsSpan(copied)).ToString();
    }
}
