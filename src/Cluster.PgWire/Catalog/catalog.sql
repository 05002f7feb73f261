-- The part of PostgreSQL's catalog that clients read, in DuckDB's SQL. An entry may use the relations above it. Entries have four forms:
--   name $parameter columns   rows that CatalogData supplies
--   name AS query             a relation
--   name EMPTY columns        a relation for something that Cluster does not have
--   name() AS expression      a function, whose arguments are @1 and @2
-- The supplied columns start with an underscore, so that they never hide a column in a function's argument.

_session $pg_session _user TEXT, _database TEXT, _pid INT;
_settings $pg_settings _key TEXT, _value TEXT;
_types $pg_types _type INT, _short TEXT, _long TEXT, _length SMALLINT, _array INT, _element INT;
_tables $pg_tables _table INT, _name TEXT, _query TEXT;
_columns $pg_columns _table INT, _column TEXT, _number SMALLINT, _type INT, _mod INT, _null BOOL;
_schemas AS FROM (VALUES (11, 'pg_catalog'), (2200, 'public'), (13000, 'information_schema')) s(_namespace, _schema);

pg_namespace AS SELECT _namespace AS oid, _schema AS nspname, 10 AS nspowner, NULL::TEXT[] AS nspacl FROM _schemas;
pg_am AS SELECT 2 AS oid, 'delta' AS amname, 't' AS amtype;
pg_settings AS SELECT _key AS name, _value AS setting FROM _settings;
pg_user AS SELECT _user AS usename, 10 AS usesysid, false AS usesuper, false AS usecreatedb FROM _session;
pg_roles AS
  SELECT 10 AS oid, _user AS rolname, false AS rolsuper, true AS rolinherit, false AS rolcreaterole, false AS rolcreatedb,
    true AS rolcanlogin, false AS rolreplication, false AS rolbypassrls, -1 AS rolconnlimit, NULL::TIMESTAMPTZ AS rolvaliduntil
  FROM _session;
pg_database AS
  SELECT 16384 AS oid, _database AS datname, 10 AS datdba, 6 AS encoding, 'C' AS datcollate, 'C' AS datctype, false AS datistemplate,
    true AS datallowconn, -1 AS datconnlimit, 0 AS dattablespace, NULL::TEXT[] AS datacl, 16383 AS datlastsysoid
  FROM _session;

pg_type AS
  SELECT _type AS oid, _short AS typname, 11 AS typnamespace, 10 AS typowner, _length AS typlen, 'b' AS typtype, ',' AS typdelim,
    CASE WHEN _element > 0 THEN 'A' WHEN _short = 'bool' THEN 'B' WHEN _short = 'interval' THEN 'T'
      WHEN _short ~ 'int.|float.|numeric|oid' THEN 'N' WHEN _short ~ 'date|time.*' THEN 'D' WHEN _short ~ 'text|name|.*char' THEN 'S'
      ELSE 'U' END AS typcategory,
    0 AS typrelid, _element AS typelem, _array AS typarray, if(_element > 0, 'array_in', _short || 'in') AS typinput,
    CASE WHEN _element > 0 THEN 'array_' WHEN _short ~ 'numeric|date|time.*|interval|uuid|json.*' THEN _short || '_'
      ELSE _short END || 'recv' AS typreceive, replace(typreceive, 'recv', 'send') AS typsend,
    false AS typnotnull, 0 AS typbasetype, -1 AS typtypmod, 0 AS typndims, 0 AS typcollation,
    true AS typisdefined, NULL::TEXT AS typdefault
  FROM _types;

-- Drivers recognize a type by the function that receives it. They read typreceive both as a name and as an OID.
pg_proc AS
  SELECT typreceive AS oid, typreceive AS proname, 11 AS pronamespace, 'f' AS prokind, min(pg_type.oid) AS prorettype, false AS proretset,
    []::INT[] AS proargtypes, NULL::INT[] AS proallargtypes, NULL::TEXT[] AS proargnames, NULL::TEXT[] AS proargmodes,
    NULL::TEXT AS proargdefaults
  FROM pg_type GROUP BY typreceive;
pg_stat_user_tables, pg_stat_all_tables AS
  SELECT _table AS relid, 'public' AS schemaname, _name AS relname, NULL::BIGINT AS n_live_tup, NULL::BIGINT AS n_dead_tup
  FROM _tables WHERE _query IS NULL;
pg_stat_gssapi AS SELECT _pid AS pid, false AS gss_authenticated, false AS encrypted FROM _session;
pg_class AS
  SELECT _table AS oid, _name AS relname, 2200 AS relnamespace, if(_query IS NULL, 'r', 'v') AS relkind, if(_query IS NULL, 2, 0) AS relam,
    0 AS reltype, 0 AS reloftype, 10 AS relowner, 0 AS reltablespace, 0 AS relpages, -1::FLOAT AS reltuples, 0 AS reltoastrelid,
    'p' AS relpersistence, 0 AS relchecks, false AS relhasindex, false AS relhasrules, false AS relhastriggers, false AS relhassubclass,
    false AS relrowsecurity, false AS relforcerowsecurity, false AS relispartition, 'd' AS relreplident, NULL::TEXT[] AS relacl,
    NULL::TEXT[] AS reloptions, NULL::TEXT AS relpartbound
  FROM _tables;
pg_attribute AS
  SELECT _table AS attrelid, _column AS attname, _type AS atttypid, _length AS attlen, _number AS attnum, _mod AS atttypmod,
    (_element > 0)::INT AS attndims, NOT _null AS attnotnull, false AS atthasdef, '' AS attidentity, '' AS attgenerated,
    false AS attisdropped, true AS attislocal, 0 AS attcollation, 'p' AS attstorage, '' AS attcompression, -1 AS attstattarget,
    NULL::TEXT[] AS attacl, NULL::TEXT[] AS attoptions
  FROM _columns JOIN _types USING (_type);
pg_tables AS
  SELECT 'public' AS schemaname, _name AS tablename, _user AS tableowner, NULL::TEXT AS tablespace, false AS hasindexes, false AS hasrules,
    false AS hastriggers, false AS rowsecurity
  FROM _tables, _session WHERE _query IS NULL;
pg_views AS
  SELECT 'public' AS schemaname, _name AS viewname, _user AS viewowner, _query AS definition
  FROM _tables, _session WHERE _query IS NOT NULL;

information_schema.schemata AS SELECT _database AS catalog_name, _schema AS schema_name, _user AS schema_owner FROM _schemas, _session;
information_schema.tables AS
  SELECT _database AS table_catalog, 'public' AS table_schema, _name AS table_name, if(_query IS NULL, 'BASE TABLE', 'VIEW') AS table_type,
    if(_query IS NULL, 'YES', 'NO') AS is_insertable_into
  FROM _tables, _session;
information_schema.views AS
  SELECT _database AS table_catalog, 'public' AS table_schema, _name AS table_name, _query AS view_definition, 'NONE' AS check_option,
    'NO' AS is_updatable, 'NO' AS is_insertable_into
  FROM _tables, _session WHERE _query IS NOT NULL;
information_schema.columns AS
  SELECT _database AS table_catalog, 'public' AS table_schema, _name AS table_name, _column AS column_name,
    _number::INT AS ordinal_position, NULL::TEXT AS column_default, if(_null, 'YES', 'NO') AS is_nullable,
    if(_element > 0, 'ARRAY', _long) AS data_type, NULL::INT AS character_maximum_length, NULL::INT AS character_octet_length,
    CASE WHEN _short ~ 'int.' THEN 8 * _length WHEN _short = 'float4' THEN 24 WHEN _short = 'float8' THEN 53
      WHEN _short = 'numeric' AND _mod > 0 THEN _mod >> 16 END AS numeric_precision,
    CASE WHEN _short ~ 'int.|float.' THEN 2 WHEN _short = 'numeric' THEN 10 END AS numeric_precision_radix,
    CASE WHEN _short ~ 'int.' THEN 0 WHEN _short = 'numeric' AND _mod > 0 THEN (_mod & 65535) - 4 END AS numeric_scale,
    CASE WHEN _short = 'date' THEN 0 WHEN _short ~ 'time.*|interval' THEN 6 END AS datetime_precision,
    NULL::TEXT AS character_set_catalog, NULL::TEXT AS character_set_schema, NULL::TEXT AS character_set_name,
    NULL::TEXT AS collation_catalog, NULL::TEXT AS collation_name, NULL::TEXT AS domain_name, _database AS udt_catalog,
    'pg_catalog' AS udt_schema, _short AS udt_name, 'NO' AS is_identity, 'NEVER' AS is_generated, 'NO' AS is_updatable
  FROM _columns JOIN _tables USING (_table) JOIN _types USING (_type), _session ORDER BY _name, _number;

pg_attrdef EMPTY oid INT, adrelid INT, adnum INT, adbin TEXT;
pg_auth_members EMPTY roleid INT, member INT, grantor INT, admin_option BOOL;
pg_collation EMPTY oid INT, collname TEXT, collnamespace INT;
pg_constraint EMPTY oid INT, conname TEXT, connamespace INT, contype TEXT, condeferrable BOOL, condeferred BOOL, convalidated BOOL,
  conrelid INT, contypid INT, conindid INT, conparentid INT, confrelid INT, confupdtype TEXT, confdeltype TEXT, conkey INT[], confkey INT[];
pg_depend EMPTY classid INT, objid INT, objsubid INT, refclassid INT, refobjid INT, refobjsubid INT, deptype TEXT;
pg_description, pg_shdescription EMPTY objoid INT, classoid INT, objsubid INT, description TEXT;
pg_enum EMPTY oid INT, enumtypid INT, enumsortorder FLOAT, enumlabel TEXT;
pg_extension EMPTY oid INT, extname TEXT, extnamespace INT, extversion TEXT;
pg_index EMPTY indexrelid INT, indrelid INT, indnatts INT, indnkeyatts INT, indisunique BOOL, indisprimary BOOL, indisclustered BOOL,
  indisvalid BOOL, indkey INT[], indclass INT[], indoption INT[], indexprs TEXT, indpred TEXT;
pg_inherits EMPTY inhrelid INT, inhparent INT, inhseqno INT, inhdetachpending BOOL;
pg_matviews EMPTY schemaname TEXT, matviewname TEXT, matviewowner TEXT, hasindexes BOOL, ispopulated BOOL, definition TEXT;
pg_opclass EMPTY oid INT, opcname TEXT, opcdefault BOOL;
pg_policy EMPTY polname TEXT, polrelid INT, polcmd TEXT, polpermissive BOOL, polroles INT[], polqual TEXT, polwithcheck TEXT;
pg_publication EMPTY oid INT, pubname TEXT, puballtables BOOL;
pg_publication_rel EMPTY prpubid INT, prrelid INT;
pg_range EMPTY rngtypid INT, rngsubtype INT, rngmultitypid INT;
pg_replication_slots EMPTY slot_name TEXT, slot_type TEXT, active BOOL;
pg_rewrite EMPTY oid INT, rulename TEXT, ev_class INT;
pg_sequence EMPTY seqrelid INT, seqstart BIGINT, seqincrement BIGINT, seqmin BIGINT, seqmax BIGINT, seqcache BIGINT, seqcycle BOOL,
  seqtypid INT;
pg_statistic_ext EMPTY oid INT, stxrelid INT, stxname TEXT, stxnamespace INT, stxkind TEXT[], stxstattarget INT;
pg_tablespace EMPTY oid INT, spcname TEXT;
pg_trigger EMPTY oid INT, tgrelid INT, tgname TEXT, tgenabled TEXT, tgisinternal BOOL;

version() AS 'PostgreSQL 14.0 (Cluster, with the SQL of DuckDB ' || version() || ')';
current_schema() AS 'public';
current_schemas() AS if(@1, ['pg_catalog', 'public'], ['public']);
current_database(), current_catalog() AS SELECT _database FROM _session;
pg_backend_pid() AS SELECT _pid FROM _session;
current_user(), current_role(), session_user(), pg_get_userbyid() AS SELECT _user FROM _session;
current_setting() AS
  coalesce((SELECT _value FROM _settings WHERE lower(_key) = lower(@1)), error('The setting ' || @1 || ' is not supported.'));
set_config() AS
  coalesce((SELECT _value FROM _settings WHERE lower(_key) = lower(@1) AND _value = @2), error('set_config is not supported. Use SET.'));
pg_show_all_settings() AS FROM pg_settings;
pg_get_keywords() AS SELECT keyword_name AS word, upper(keyword_category[1]) AS catcode, keyword_category AS catdesc FROM duckdb_keywords();
pg_encoding_to_char() AS 'UTF8';
pg_get_viewdef() AS SELECT _query FROM _tables WHERE @1::TEXT IN (_table::TEXT, _name);
format_type() AS
  replace((SELECT _long FROM _types WHERE _type = @1), 'numeric',
    if(@2::INT > 0, 'numeric(' || (@2::INT >> 16) || ',' || ((@2::INT & 65535) - 4) || ')', 'numeric'));
quote_ident() AS if(@1 ~ '[a-z_][a-z0-9_]*', @1, '"' || replace(@1, '"', '""') || '"');
parse_ident() AS
  list_transform(regexp_extract_all(@1, '"([^"]|"")+"|[^. ]+'), lambda _x: if(_x[1] = '"', replace(_x[2:-2], '""', '"'), lower(_x)));
array_lower() AS if(len(@1) > 0, 1, NULL);
array_upper() AS nullif(array_length(@1, @2), 0);
_pg_expandarray() AS unnest(list_transform(@1, lambda _x, _n: {'x': _x, 'n': _n}));

to_regclass() AS SELECT _table FROM _tables WHERE lower(_name) = regexp_replace(lower(replace(@1, '"', '')), '^public\.', '');
to_regtype(), regtypein() AS SELECT _type FROM _types WHERE replace(@1, 'pg_catalog.', '') IN (_short, _long);
regclassin() AS
  SELECT coalesce(min(_table), if(@1::TEXT ~ 'pg_.*|\d+', 0, error('There is no table ' || @1 || '.')))
  FROM _tables WHERE regexp_replace(lower(replace(@1::TEXT, '"', '')), '^public\.', '') IN (lower(_name), _table::TEXT);
regclassout() AS SELECT _name FROM _tables WHERE @1::TEXT IN (_table::TEXT, _name);
regtypeout() AS SELECT _long FROM _types WHERE _type = @1;
regtypesout() AS
  SELECT if(len(@1) = 0, [], (SELECT list(_long ORDER BY _n) FROM unnest(@1) WITH ORDINALITY _u(_type, _n) JOIN _types USING (_type)));
regtypename() AS SELECT coalesce(min(_long), @1) FROM _types WHERE replace(@1, 'pg_catalog.', '') = _short;
regnamespacein() AS SELECT _namespace FROM _schemas WHERE _schema = @1;
regnamespaceout() AS SELECT _schema FROM _schemas WHERE _namespace = @1;
regprocin(), regprocout() AS replace(@1::TEXT, 'pg_catalog.', '');

pg_table_is_visible(), pg_type_is_visible(), pg_collation_is_visible() AS true;
pg_function_is_visible(), pg_has_role() AS true;
pg_is_in_recovery(), pg_is_wal_replay_paused(), pg_relation_is_publishable() AS false;
pg_table_size(), pg_relation_size(), pg_total_relation_size(), pg_database_size(), pg_stat_get_numscans() AS NULL::BIGINT;
obj_description(), col_description(), shobj_description(), pg_get_expr(), pg_get_constraintdef(), pg_get_indexdef(), pg_get_ruledef(),
  pg_get_partkeydef(), pg_get_serial_sequence(), pg_get_statisticsobjdef_columns(), pg_advisory_unlock_all() AS NULL::TEXT;
