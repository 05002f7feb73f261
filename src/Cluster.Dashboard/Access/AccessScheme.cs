using System.Security.Cryptography;
using System.Text;

namespace Cluster.Dashboard.Access;

/// <summary>The scheme and policy names, and the token comparison.</summary>
internal static class AccessScheme
{
    /// <summary>The scheme for every request: local access, a bearer token or a sign-in cookie.</summary>
    public const string Name = "Cluster";

    /// <summary>The scheme of the sign-in cookie.</summary>
    public const string Cookie = "Cluster.Cookie";

    /// <summary>The policy for Orleans' dashboard and every other endpoint that is not anonymous.</summary>
    public const string Policy = "Cluster.Operator";

    /// <summary>Compares in constant time.</summary>
    public static bool Matches(string? given, string token) =>
        given is not null
        && CryptographicOperations.FixedTimeEquals(
            SHA256.HashData(Encoding.UTF8.GetBytes(given)), SHA256.HashData(Encoding.UTF8.GetBytes(token)));
}
