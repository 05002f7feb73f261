using System.Globalization;
using Cluster.Registers.Protocol;

namespace Cluster.Transactions.Postgres;

/// <summary>
/// The name of a prepared transaction in PostgreSQL: <c>cluster/IDENTITY/TRANSACTION/NUMBER</c>. It identifies the cluster, the decision
/// register and the entry that decide the transaction.
/// </summary>
/// <param name="Cluster">The identity of the cluster.</param>
/// <param name="Transaction">The transaction.</param>
/// <param name="Number">Distinguishes the databases of one transaction, which may share a server.</param>
internal sealed record PreparedName(Guid Cluster, RegisterPromise Transaction, int Number)
{
    /// <summary>PostgreSQL's limit of 200 bytes, minus the null terminator.</summary>
    private const int MaxLength = 199;

    public static string Prefix(Guid cluster) => $"cluster/{cluster:N}/";

    public static PreparedName? TryParse(string text)
    {
        var parts = text.Split('/');
        return parts is ["cluster", _, _, _]
            && Guid.TryParseExact(parts[1], "N", out var cluster)
            && RegisterPromise.TryParse(parts[2]) is { } transaction
            && int.TryParse(parts[3], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new PreparedName(cluster, transaction, number)
            : null;
    }

    public override string ToString()
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"{Prefix(Cluster)}{Transaction}/{Number}");
        return text.Length <= MaxLength
            ? text
            : throw new InvalidOperationException($"The name of a prepared transaction may have at most {MaxLength} characters: {text}.");
    }
}
