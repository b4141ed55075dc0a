# This program also contains the tests in ../raft, because most of them run a whole node.
hayward_test(test_node DIRS . ../raft LINKS hayward_node_machine hayward_source_folder)
