namespace Cluster.Sql.Protocol;

/// <summary>
/// The bytes of a result: this version, the columns (number; name and type of each), the number of rows, whether rows were left out, then
/// the cells row by row (<see cref="SqlValues"/>).
/// </summary>
internal static class SqlTableFormat
{
    public const byte Version = 1;
}
