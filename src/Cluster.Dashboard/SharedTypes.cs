extern alias client;

// Cluster.PgWire has a copy of this type too.
global using SqlText = client::Cluster.Sql.Protocol.SqlText;
