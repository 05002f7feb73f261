namespace Cluster.PgWire;

/// <summary>The prepared statements and portals of a session, within their limits.</summary>
internal sealed class Prepared(MemoryBudget memory) : IDisposable
{
    public const int MaxStatements = 1000;
    public const int MaxPortals = 100;
    private const int MaxNameLength = 256;
    private const long MaxBytes = 256 << 20;
    private const long SmallBytes = 64 << 10;

    private readonly HashSet<Portal> _owners = [];
    private long _counted;

    public Dictionary<string, Statement> Statements { get; } = [];

    public Dictionary<string, Portal> Portals { get; } = [];

    public Statement FindStatement(string name) => Statements.GetValueOrDefault(name)
        ?? throw new PgException(SqlState.UnknownStatement, $"The prepared statement \"{name}\" does not exist.");

    public Portal FindPortal(string name) => Portals.GetValueOrDefault(name)
        ?? throw new PgException(SqlState.UnknownPortal, $"The portal \"{name}\" does not exist. Portals end with their transaction.");

    public void Add(string name, Statement statement) =>
        Add(Statements, name, statement, statement.Bytes, MaxStatements, "prepared statement", SqlState.DuplicateStatement);

    public void Add(string name, Portal portal) =>
        Add(Portals, name, portal, portal.Bytes, MaxPortals, "portal", SqlState.DuplicatePortal);

    /// <summary>Gives a portal a result, which is released once the portal is closed.</summary>
    public void Keep(Portal portal, ResultSet result)
    {
        try
        {
            Reserve(result.Bytes);
        }
        finally
        {
            portal.Release();
            portal.Result = result;
            _owners.Add(portal);
        }
    }

    /// <summary>Closes the portals, except for the cursors that were declared WITH HOLD in a committed transaction.</summary>
    public void EndTransaction(bool commits)
    {
        foreach (var (name, portal) in Portals)
        {
            portal.IsCommitted |= commits;
            if (portal is not { IsHeld: true, IsCommitted: true })
                Portals.Remove(name);
        }
    }

    public void CheckMemory()
    {
        Recount();
        if (_counted > MaxBytes)
        {
            throw new PgException(
                SqlState.LimitExceeded, $"This connection holds over {MaxBytes >> 20} MiB of statements and unread results. Close some.");
        }
    }

    /// <summary>Reserves memory for a new item. By default small items are exempt, so that a client can always clean up.</summary>
    public void Reserve(long bytes, bool exemptsSmall = true)
    {
        if (bytes > SmallBytes || !exemptsSmall)
        {
            Recount();
            memory.Take(bytes);
            _counted += bytes;
        }
    }

    /// <summary>Releases the memory reserved for items that were closed or fully read.</summary>
    public void Recount()
    {
        _owners.Except(Portals.Values).ToList().ForEach(portal => portal.Release());
        _owners.IntersectWith(Portals.Values);
        var held = Statements.Values.Sum(statement => statement.Bytes) + Portals.Values.Sum(portal => portal.Bytes);
        memory.Adjust(held - _counted);
        _counted = held;
    }

    public void Dispose()
    {
        Statements.Clear();
        Portals.Clear();
        Recount();
    }

    private void Add<T>(Dictionary<string, T> all, string name, T item, long bytes, int limit, string kind, string duplicate)
    {
        // The unnamed one is replaced without being closed, and is exempt from these limits, so that the client can still clean up.
        if (name.Length > 0)
        {
            if (all.ContainsKey(name))
                throw new PgException(duplicate, $"The {kind} \"{name}\" already exists.");

            if (all.Count - (all.ContainsKey("") ? 1 : 0) >= limit || name.Length > MaxNameLength)
            {
                throw new PgException(
                    SqlState.LimitExceeded,
                    $"A connection can have {limit:N0} {kind}s, with names of up to {MaxNameLength} characters. Close unused ones.");
            }

            CheckMemory();
        }

        all.Remove(name);
        Reserve(bytes, exemptsSmall: name.Length == 0);
        all[name] = item;
    }
}
