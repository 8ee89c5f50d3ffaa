-- The tables of the peer's tracker. A list is the first 50 entries of one range of the index.

CREATE TABLE members (workspace text, name text, PRIMARY KEY (workspace, name));

CREATE TABLE issues (
    workspace text, id integer, title text NOT NULL, project text NOT NULL, status text NOT NULL, assignee text NOT NULL,
    priority integer NOT NULL, rank bigint NOT NULL,
    PRIMARY KEY (workspace, id));

CREATE INDEX ON issues (workspace, project, status, rank);
